// Nightly only.
// Replays a recorded editing session. `YJS_TRACE` is the path of a file from the folder `sequential_traces` of
// https://github.com/josephg/editing-traces.
import { readFileSync } from "node:fs"
import process from "node:process"
import { gunzipSync } from "node:zlib"
import { assert } from "vitest"
import { needing } from "../../support/needs.ts"
import { Site } from "./site.ts"

interface EditingTrace {
  readonly startContent: string
  readonly endContent: string
  readonly txns: ReadonlyArray<
    { readonly patches: ReadonlyArray<readonly [at: number, deleted: number, inserted: string]> }
  >
}

const path = process.env["YJS_TRACE"]
const withTrace = { isMet: path !== undefined, otherwise: "YJS_TRACE names no editing trace" }

needing(withTrace).it(
  "A recorded session ends with its recorded text, through a kill, a deploy and a time offline",
  async () => {
    const { endContent, startContent, txns } = JSON.parse(String(gunzipSync(readFileSync(path!)))) as EditingTrace
    const site = await Site.start({ nodes: 2 })
    const [ada, ben] = [await site.open("ada"), await site.open("ben")]
    ada.text.insert(0, startContent)
    let next = 0
    const type = (): void => {
      for (const [at, deleted, inserted] of txns[next++]?.patches ?? []) {
        ada.text.delete(at, deleted)
        ada.text.insert(at, inserted)
      }
    }
    setInterval(() => ada.doc.transact(type), 10)
    const steps = [
      () => site.kill(site.host!),
      () => site.deploy(),
      () => ada.tab.setOnline(false),
      () => ada.tab.setOnline(true),
      () => site.synchronized(ada, ben)
    ]
    for (const [index, step] of steps.entries()) {
      while (next < txns.length * (index + 1) / steps.length) await site.pass(1000)
      await step()
    }
    assert.strictEqual(ben.text.toString(), endContent)
    assert.strictEqual(await site.storedText(), endContent)
  },
  900_000
)
