/** Rejects payloads and args that are nested too deeply before a schema encodes them, since encoders recurse. */
import { Exit, SchemaAST } from "effect"
import { nestingOf } from "../../protocol/wire/depthLimit.ts"
import type { PlainCodec } from "../hosted/hostedSworm.ts"

/** Whether an encoded schema leaves the depth of its values open. */
const hasOpenDepth = (ast: SchemaAST.AST): boolean => {
  switch (ast._tag) {
    case "Arrays":
      return [...ast.elements, ...ast.rest].some(hasOpenDepth)
    case "Objects":
      return [...ast.propertySignatures, ...ast.indexSignatures].some(({ type }) => hasOpenDepth(type))
    case "Union":
      return ast.types.some(hasOpenDepth)
    default:
      return ["Any", "Unknown", "ObjectKeyword", "Declaration", "Suspend"].includes(ast._tag)
  }
}

/** `subject` begins the error message. A schema that limits the depth itself gets no check. */
export const withLimitedDepth = (codec: PlainCodec, subject: string): PlainCodec =>
  !hasOpenDepth(SchemaAST.toEncoded(codec.schema)) ? codec : {
    ...codec,
    encode: (value) => {
      const problem = nestingOf(value)
      return problem === undefined ? codec.encode(value) : Exit.fail(`${subject} ${problem}`)
    }
  }
