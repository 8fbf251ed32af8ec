/** Kubernetes' CEL library for quantities. */
import { CelError, type Library, type Overload, type Value } from '#engine/cel/runtime.ts';
import {
  addBounded,
  addQuantities,
  approximateQuantity,
  canonicalQuantity,
  compareQuantities,
  parseQuantity,
  promoteQuantity,
  type Quantity,
  type QuantityRules,
  quantityInteger,
  quantityOf,
  quantitySign,
  subtractBounded,
  subtractQuantities,
} from '#engine/kubernetes';
import { double, type Int, normalizeInt, type Work } from '#engine/values';
import { KubernetesValue, readOnce } from './kubernetes-value.ts';

/** A quantity in CEL. k8s: comparing it can change its form, and the change stays. */
export class QuantityValue extends KubernetesValue {
  readonly typeName = 'kubernetes.Quantity';
  /** Whether it is a result of `add` or `sub`. k8s: these are pointers, for which `==` is an error on its right side. */
  readonly computed: boolean;
  /** The rules by which it was read. They also hold for what is computed from it. */
  readonly rules: QuantityRules;
  #quantity: Quantity;

  constructor(quantity: Quantity, rules: QuantityRules, computed = false) {
    super();
    this.rules = rules;
    this.#quantity = quantity;
    this.computed = computed;
  }

  get quantity(): Quantity {
    return this.#quantity;
  }

  /** -1, 0 or 1. k8s: until 1.37, `Cmp` changes an int64 quantity into a decimal when it compares it with one. */
  compareTo(other: QuantityValue): -1 | 0 | 1 {
    if (other.#quantity.form === 'd' && !this.rules.boundedQuantities) this.#quantity = promoteQuantity(this.#quantity);
    return compareQuantities(this.#quantity, other.#quantity);
  }

  /** The result of an addition. k8s: until 1.36 a decimal operand shared its digits with the result, and so changed too. */
  replacedBy(result: Quantity): QuantityValue {
    if (this.#quantity.form === 'd') this.#quantity = result;
    return new QuantityValue(result, this.rules, true);
  }

  override get weight(): number {
    const { form, value, exponent } = this.#quantity;
    if (form === 'i') return 0;
    const digits = BigInt.asIntN(64, value) === value ? 0 : value.toString(16).length;
    const zeros = Math.abs(exponent);
    return STEPS_PER_DIGIT * (digits + (zeros > 20 ? zeros : 0));
  }

  protected override equalsSame(other: Value): boolean | undefined {
    if (!(other instanceof QuantityValue) || other.computed) return undefined;
    return compareQuantities(this.#quantity, other.#quantity) === 0;
  }

  override toString(): string {
    return canonicalQuantity(this.#quantity, this.rules);
  }
}

/** The steps of calculating with a digit of a long number. */
const STEPS_PER_DIGIT = 15;

/** k8s: until 1.37, a zero with an exponent beyond 308 is 0 × Inf, which is NaN. */
function approximate({ quantity, rules }: QuantityValue): Value {
  return double(rules.boundedQuantities && quantity.value === 0n ? 0 : approximateQuantity(quantity));
}

function integer(value: QuantityValue): Int | CelError {
  const whole = quantityInteger(value.quantity);
  return whole === undefined ? new CelError('cannot convert value to integer') : normalizeInt(whole);
}

const TYPE = 'kubernetes.Quantity';

/** `quantity` and `isQuantity`. */
function parsers(rules: QuantityRules): readonly Overload[] {
  const parse = (text: string, work: Work): Quantity | CelError => {
    if (text.length > 50) work.spend(text.length * STEPS_PER_DIGIT);
    const quantity = parseQuantity(text, rules);
    return 'error' in quantity ? new CelError(quantity.error) : quantity;
  };
  return [
    {
      name: 'quantity',
      id: 'string_to_quantity',
      signature: `(string) -> ${TYPE}`,
      run(this: Work, text: string) {
        const parsed = parse(text, this);
        return parsed instanceof CelError ? parsed : new QuantityValue(parsed, rules);
      },
      specialize: readOnce(parse, (parsed) => new QuantityValue(parsed, rules)),
    },
    {
      name: 'isQuantity',
      id: 'is_quantity_string',
      signature: '(string) -> bool',
      run(this: Work, text: string) {
        return !(parse(text, this) instanceof CelError);
      },
    },
  ];
}

type Calculation = (left: Quantity, right: Quantity) => Quantity;

/** `add` or `sub`, of a quantity and of an int. */
function sums(name: 'add' | 'sub', exact: Calculation, bounded: Calculation): readonly Overload[] {
  const calculated = (left: QuantityValue, right: QuantityValue | Int): Quantity => {
    const calculate = left.rules.boundedQuantities ? bounded : exact;
    return calculate(left.quantity, right instanceof QuantityValue ? right.quantity : quantityOf(BigInt(right)));
  };
  return [
    { id: `quantity_${name}`, signature: `${TYPE}.(${TYPE}) -> ${TYPE}` },
    { id: `quantity_${name}_int`, signature: `${TYPE}.(int) -> ${TYPE}` },
  ].flatMap((row): readonly Overload[] => [
    {
      name,
      ...row,
      run: (left: QuantityValue, right: QuantityValue | Int) => left.replacedBy(calculated(left, right)),
      until: 'separateQuantities',
    },
    {
      name,
      ...row,
      run: (left: QuantityValue, right: QuantityValue | Int) =>
        new QuantityValue(calculated(left, right), left.rules, true),
      from: 'separateQuantities',
    },
  ]);
}

/** API server: pkg/cel/library/quantity.go. */
export const quantities: Library = {
  name: 'kubernetes.quantity',
  overloads: [
    ...parsers({}).map((row): Overload => ({ ...row, until: 'boundedQuantities' })),
    ...parsers({ boundedQuantities: true }).map((row): Overload => ({ ...row, from: 'boundedQuantities' })),
    {
      name: 'sign',
      id: 'quantity_sign',
      signature: `(${TYPE}) -> int`,
      run: (value: QuantityValue) => quantitySign(value.quantity),
    },
    {
      name: 'isGreaterThan',
      id: 'quantity_is_greater_than',
      signature: `${TYPE}.(${TYPE}) -> bool`,
      run: (left: QuantityValue, right: QuantityValue) => left.compareTo(right) > 0,
    },
    {
      name: 'isLessThan',
      id: 'quantity_is_less_than',
      signature: `${TYPE}.(${TYPE}) -> bool`,
      run: (left: QuantityValue, right: QuantityValue) => left.compareTo(right) < 0,
    },
    {
      name: 'compareTo',
      id: 'quantity_compare_to',
      signature: `${TYPE}.(${TYPE}) -> int`,
      run: (left: QuantityValue, right: QuantityValue) => left.compareTo(right),
    },
    {
      name: 'asApproximateFloat',
      id: 'quantity_get_float',
      signature: `${TYPE}.() -> double`,
      run: approximate,
    },
    { name: 'asInteger', id: 'quantity_get_int', signature: `${TYPE}.() -> int`, run: integer },
    {
      name: 'isInteger',
      id: 'quantity_is_integer',
      signature: `${TYPE}.() -> bool`,
      run: (value: QuantityValue) => quantityInteger(value.quantity) !== undefined,
    },
    ...sums('add', addQuantities, addBounded),
    ...sums('sub', subtractQuantities, subtractBounded),
  ],
};
