/** What the engine and the compiler use beyond the language. Each host has it. Only `tsconfig.core.json` reads this. */

declare class TextEncoder {
  encode(text: string): Uint8Array<ArrayBuffer>;
}

declare function btoa(bytes: string): string;
