/** Warns if a process handles a message without some of its fields. A rejection would break deploys that remove a field. */
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { describeDroppedFields, droppedFields } from "../../model/schemas/droppedFields.ts"
import type { ProcessBase } from "../processBase.ts"

export const warnOfDroppedFields = (process: ProcessBase, { payload, tag }: Message, encoded: unknown): void => {
  const paths = droppedFields(payload, encoded)
  if (paths.length === 0) return
  const { sworm, type: { name: type } } = process
  process.warn(describeDroppedFields(type, tag, paths), `dropped field ${sworm} ${type} ${tag}`)
}
