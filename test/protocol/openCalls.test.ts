// Watermarks of single names, while frames are lost, duplicated and reordered, and processes move.
import { assert, it } from "@effect/vitest"
import { PendingCalls } from "../../src/messaging/calls/pendingCalls.ts"
import { CallTable } from "../../src/protocol/rules/calls.ts"
import type { SectionId } from "../../src/protocol/rules/ids.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"

const CALLER = "caller" as SectionId
const DEADLINE_MS = 1000

it.each(Array.from({ length: 20 }, (_, seed) => seed + 1))(
  "no call runs twice, and no open call is dropped: seed %i",
  (seed) => {
    const random = seededRandom(seed)
    const pick = <A>(all: ReadonlyArray<A>): A | undefined => all[Math.floor(random() * all.length)]
    const pending = new PendingCalls(() => 0)
    const tables = new Map([["ada", new CallTable()], ["bo", new CallTable()]])
    const open = new Map<number, string>()
    const executed = new Set<number>()
    /** Each frame may arrive at any later time, again and again, or never. */
    const frames: Array<() => void> = []
    const close = (seq: number): void => {
      pending.delete(seq)
      open.delete(seq)
    }
    const send = (seq: number, name: string): void => {
      const watermark = pending.openCallsTo(name, pending.watermark())
      frames.push(() => {
        const table = tables.get(name)!
        if (watermark !== undefined) table.setProcessWatermark(CALLER, name, watermark, DEADLINE_MS)
        const known = table.receive(CALLER, seq, name, DEADLINE_MS)
        if (known?._tag === "Settled") return assert.isFalse(open.has(seq), `${seq} is dropped`)
        if (known === undefined) {
          assert.isFalse(executed.has(seq), `${seq} runs twice`)
          executed.add(seq)
          table.recordResponse(CALLER, seq, seq)
        }
        if (random() < 0.7) close(seq)
      })
    }
    pending.reserve(pending.next(), seed % 2 === 0 ? "ada" : "another")
    for (let step = 0; step < 2000; step++) {
      const [dice, name, waiting] = [random(), pick([...tables.keys()])!, pick([...open])]
      if (dice < 0.2) {
        const seq = pending.next()
        pending.reserve(seq, name)
        open.set(seq, name)
        send(seq, name)
      } else if (dice < 0.25) {
        const target = new CallTable()
        target.mergeMoved(name, tables.get(name)!.movingWith(name))
        tables.set(name, target)
      } else if (dice < 0.4 && waiting !== undefined) {
        if (dice < 0.27) close(waiting[0])
        else send(...waiting)
      } else pick(dice < 0.8 ? frames.slice(-8) : frames)?.()
    }
    assert.isBelow(tables.get("ada")!.movingWith("ada").length, executed.size / 3, "settled responses are dropped")
  }
)
