/** The warnings about writes that the store has lost. */
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import type { NamedProcess } from "./storedResponses.ts"

const ADVICE = "Stop all nodes before a restore, and replicate the database synchronously"

const describeLoss = ({ name, sworm }: NamedProcess): string =>
  `The snapshot store has lost writes of "${name}" of "${sworm}" that it had confirmed, as after a restore or the ` +
  "failover to a replica that lags"

export const warnOfRewrite = ({ reports }: Core, process: LocalProcess): void =>
  reports.warnAbout(process, `${describeLoss(process)}. The process stores them again. ${ADVICE}`, "lost writes")

export const reportRollback = ({ reports }: Core, process: LocalProcess, row: ProcessRow | undefined): void => {
  const { name, sworm } = process
  const target = row === undefined ? "its args" : `its state of ${new Date(row.takenMs).toISOString()}`
  reports.rolledBack(`"${name}" of "${sworm}" was rolled back to ${target}`)
  reports.warnAbout(process, `${describeLoss(process)}. The process is rolled back to ${target}. ${ADVICE}`, "rollback")
}

export const reportRestored = ({ reports }: Core, process: NamedProcess): void => {
  reports.rolledBack(`the deletion of "${process.name}" of "${process.sworm}" was rolled back`)
  reports.warnAbout(process, `${describeLoss(process)}. Its deletion is rolled back. ${ADVICE}`, "lost deletion")
}
