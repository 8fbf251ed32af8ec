/** Parses one document of a file as YAML. */
import { JsonError, parseJson } from '#engine/values';
import { invisibleFault } from './invisible-fault.ts';
import { exceedsYamlLimit } from './split-documents.ts';
import { negationFault } from './unquoted-negation.ts';
import { parseYaml, SyntaxFault } from './yaml-events.ts';
import { buildNodes, type Remark, type YamlNode } from './yaml-nodes.ts';

export interface ParsedDocument {
  /** The top nodes: none for an empty document; several only after a line `...`. */
  readonly roots: readonly YamlNode[];
  readonly remarks: readonly Remark[];
  /** Converts an offset of a node into one in the text of the document. */
  offsetOf(offset: number): number;
}

/** The values of a document, or its first fault. Broken JSON gets the fault that a JSON parser finds. */
export function parseManifestDocument(text: string): ParsedDocument | SyntaxFault {
  const parsed = parseAsWritten(text);
  if (!(parsed instanceof SyntaxFault)) return parsed;

  const parses = (other: string): boolean => !(parseAsWritten(other) instanceof SyntaxFault);
  return fenceFault(text, parses) ?? invisibleFault(text, parses) ?? negationFault(text, parsed) ?? parsed;
}

const MARKDOWN_FENCE = /^ {0,3}(?:```|~~~).*/gm;

/** Finds the fence of a code block that was copied with its YAML, if the text parses without fences. */
function fenceFault(text: string, parses: (text: string) => boolean): SyntaxFault | undefined {
  const offset = text.search(MARKDOWN_FENCE);
  if (offset < 0 || !parses(text.replace(MARKDOWN_FENCE, ''))) return undefined;
  return new SyntaxFault('a Markdown fence is not YAML: remove this line', offset);
}

function parseAsWritten(text: string): ParsedDocument | SyntaxFault {
  const [head = '', afterDashes = ''] = /^(?:---([^\r\n]*)\r?\n?)?\ufeff?/.exec(text) ?? [];
  if (/^\s*[^\s#]/.test(afterDashes)) return new SyntaxFault('kubectl allows only a comment after `---`', 3);
  if (exceedsYamlLimit(text)) return jsonFault(text) ?? new SyntaxFault('the document is too large for YAML', 0);
  try {
    const parsed = parseYaml(text.slice(head.length));
    const { originalOffset } = parsed;
    return { ...buildNodes(parsed), offsetOf: (offset) => head.length + originalOffset(offset) };
  } catch (error) {
    if (!(error instanceof SyntaxFault)) throw error;
    return jsonFault(text) ?? new SyntaxFault(error.message, head.length + error.offset);
  }
}

function jsonFault(text: string): SyntaxFault | undefined {
  try {
    if (/^\s*\{\s*"/.test(text)) parseJson(text);
    return undefined;
  } catch (error) {
    if (error instanceof JsonError) return new SyntaxFault(error.message, error.offset);
    throw error;
  }
}
