/** Codecs of the values of views, compiled at their first use. */
import { Exit, Function, SchemaAST } from "effect"
import type { PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { containsAny } from "../../model/schemas/unsendableValues.ts"
import type { StateView } from "../../Process.ts"
import { plainCodec } from "../../model/schemas/plainCodec.ts"
import { textOf } from "../../protocol/wire/failureText.ts"

export interface ViewCodec extends PlainCodec {
  /** Whether all encoded values are JSON: `Schema.Any` lets other plain data through. */
  readonly isJson: boolean
}

/** Returns the cached codec of a view. */
export const codecOf: (view: StateView) => ViewCodec = Function.memoize((view) => {
  const codec = plainCodec(view.schema, errorPrefix(view))
  return { ...codec, isJson: !containsAny(SchemaAST.toEncoded(codec.schema)) }
})

/** Encodes what a view shows of a state. */
export const encodeView = (view: StateView, state: unknown): Exit.Exit<unknown, unknown> => {
  try {
    return codecOf(view).encode(view.show(state as never))
  } catch (error) {
    return Exit.fail(errorPrefix(view) + textOf(error))
  }
}

const errorPrefix = ({ name }: StateView): string => `view "${name}": `
