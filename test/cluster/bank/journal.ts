/** The file in which a run's faults and attempts, and the nodes' logs and facts, stand in the order of time. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../../../scripts/run.ts"

export interface Journal {
  readonly file: string
  readonly note: (text: string) => void
  readonly read: () => string
}

/** Opens a journal in the test's folder of `.reports`. It replaces the journal of an earlier run with this name. */
export const openJournal = (test: string, name: string): Journal => {
  const folder = join(root, ".reports", test)
  const file = join(folder, `${name}.log`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(file, "")
  return {
    file,
    note: (text) => appendFileSync(file, `${Date.now()} test ${text}\n`),
    read: () => readFileSync(file, "utf8")
  }
}
