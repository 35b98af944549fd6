/**
 * A savepoint: an image that later turns can't change. Only the state is encoded at once, since a handler may change it in
 * place. The attachments are encoded if the savepoint is written.
 */
import type { HostedType } from "../../model/hosted/hosted.ts"
import { KeyedAnswers, type Moment } from "../../protocol/rules/keyedAnswers.ts"
import { textOf } from "../../protocol/wire/failures.ts"
import { describe } from "../../util/describe.ts"
import { attachedBytes, encodeState, formOf, unpackImage } from "./formats.ts"
import { capture, type Carrier, type Image, install } from "./image.ts"
import { bytesOf, pack, type PackedState, withAttachments } from "./packedState.ts"

export interface Savepoint {
  readonly image: Image
  readonly state: Uint8Array
  readonly answers: KeyedAnswers["frozen"]
}

const NO_ANSWERS = new KeyedAnswers().frozen

/** Returns a text if the state can't be encoded. `like` is the previous snapshot, by which the size is estimated. */
export const savepointOf = (type: HostedType, image: Image, like: PackedState | undefined): Savepoint | string => {
  const encoded = encodeState(type, image)
  if (encoded._tag === "Failure") return `its state does not encode: ${describe(encoded)}`
  // the unknown fields of a removed struct must not pass to the next struct in its place
  if (image.form?.unknownFields !== undefined) image = { ...image, form: formOf(type.state, encoded.value) }
  try {
    return { image, state: pack(encoded.value, like), answers: image.answers?.frozen ?? NO_ANSWERS }
  } catch (error) {
    return `its state does not encode: ${textOf(error)}`
  }
}

export const packSavepoint = ({ answers, image, state }: Savepoint): PackedState =>
  withAttachments(state, attachedBytes(image, answers))

/** Restores the state and the answers: the parts of an image that are changed in place. */
export const restore = (process: Carrier, savepoint: Savepoint, now: Moment): void => {
  const saved = unpackImage(process.type, bytesOf(packSavepoint(savepoint)), now)
  if (saved._tag === "Failure") return
  const { answers, state, form } = saved.value
  install(process, { ...capture(process), state, form, answers, streamed: savepoint.image.streamed })
}
