/** Checks a stored message for fields that this node's program doesn't declare. */
import type { Effect } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { droppedFields } from "../../model/schemas/droppedFields.ts"
import type { OwnerOf } from "../owner.ts"

interface ReceivingProcess {
  readonly sworm: string
  readonly owner: Pick<OwnerOf<never>, "declaredFields">
}

/**
 * Returns `undefined` if the payload has no unknown field. Otherwise, returns an effect that finds out why the message has
 * to wait for another program, and whose result is `undefined` if the fields were removed on purpose.
 */
export const checkUnknownFields = (
  process: ReceivingProcess,
  { payload: codec, tag, type }: Message,
  payload: unknown,
  sworm: string = process.sworm
): Effect.Effect<string | undefined> | undefined => {
  const paths = droppedFields(codec, payload)
  return paths.length === 0 ? undefined : process.owner.declaredFields?.whyWait({ sworm, type, tag, payload, paths })
}
