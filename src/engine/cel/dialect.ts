/**
 * Where versions of cel-go read, decide or count differently. Each member is a rule of older or newer versions; without it, programs behave as in
 * cel-go 0.26. The host says which rules apply, and the planner chooses the steps by them: nothing is asked during an evaluation.
 */
export interface Dialect {
  /** `indexOf` and `lastIndexOf` are an error when they start at the end of the string or after it. Later, they are -1. */
  readonly searchRangeErrors?: boolean;
  /** `"".lastIndexOf("a")` is an error. Later, it is -1. */
  readonly emptySearchErrors?: boolean;
  /** The host's costs by the name of a function do not apply. k8s: the gate StrictCostEnforcementForVAP is off. */
  readonly flatLibraryCosts?: boolean;
  /** k8s: `containsCIDR` is true only for a range that starts at the first address of the outer one. */
  readonly sameStartCidrs?: boolean;
  /** In the costs of operators such as `==`, an optional has the size 1. Later, it has the size of its value. */
  readonly flatOptionalCosts?: boolean;
  /** Names of fields can be in backquotes. */
  readonly quotedNames?: boolean;
  /** `.name` is the name outside of all macros. Before, the dot had no effect. */
  readonly globalNames?: boolean;
  /** The names `list`, `map` and `optional_type` are types of any values. Before, they had type parameters. */
  readonly dynamicTypeNames?: boolean;
  /** There is no `duration(int)`. Before, it was declared and always failed. */
  readonly noIntDurations?: boolean;
  /** `or` and `orValue` are an error for a value that is not an optional. Before, that value was the result. */
  readonly strictOptionals?: boolean;
  /** The content of an optional is the value itself. Before, a variable with an optional had its content as Go's native value. */
  readonly wholeOptionals?: boolean;
  /** `indexOf("", n)` is at most the length of the text, and an error for a negative `n`. Before, it was `n`. */
  readonly boundedSearches?: boolean;
  /** `lists.range` refuses negative numbers and more than a million elements. */
  readonly boundedRanges?: boolean;
  /** `add` and `sub` leave large quantities as they are. Before, the result was also the new value of the first operand. */
  readonly separateQuantities?: boolean;
  /** `startsWith` and `endsWith` cost by the length of their argument. Before, by the length of the text. */
  readonly affixCosts?: boolean;
  /** `matches(text, pattern)` costs as much as `text.matches(pattern)`. Before, it cost 1. */
  readonly globalMatchCosts?: boolean;
  /** `flatten` with a negative depth costs by the size of the list. Before, the cost was negative, and wrapped around. */
  readonly positiveCosts?: boolean;
  /** The error for an undeclared name suggests similar names. Before, it ended with `(in container '')`. */
  readonly nameSuggestions?: boolean;
  /** The checker compares the parameters of two types of types: `type([]) == int` does not compile. Before, any two fitted. */
  readonly checkedTypeParameters?: boolean;
  /** `<`, `<=`, `>` and `>=` are false if an operand is NaN. Before, they were an error. */
  readonly unorderedNaN?: boolean;
  /** A macro takes any value of size 0, such as `""`, as an empty range. Before, only lists and maps were ranges. */
  readonly emptyLoops?: boolean;
  /** k8s: quantities keep 29 digits, and every int64 is an integer. `parseQuantity` and `addBounded` have the details. */
  readonly boundedQuantities?: boolean;
  /** k8s: `slice` and `reverse` of a list of Go structs give a list whose items are errors. Before, they were the structs. */
  readonly unconvertedSlices?: boolean;
  /** Errors name the Go types `sliceList[…]` and `nativeMap[…]`. Before, `baseList` and `baseMap`. */
  readonly genericCollections?: boolean;
  /**
   * In the costs of `slice`, `reverse`, `flatten` and `lists.range`, an error has the length 0, and so does a
   * negative depth. Before, they counted as 1, and a depth that was not an int was a panic.
   */
  readonly listLengthCosts?: boolean;
  /**
   * A call or literal ends at the first operand that is an error, and then costs nothing; `!`, `==` and `!=` still do.
   * Before, most calls evaluated all operands and had their usual cost.
   */
  readonly freeErrors?: boolean;
  /** An optional selection or index that fails costs 1. Before, it cost nothing. */
  readonly optionalErrorCosts?: boolean;
  /** As `flatOptionalCosts`, to which cel-go has returned. */
  readonly flatOptionalCostsAgain?: boolean;
}
