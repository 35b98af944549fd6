import { expect, it } from "@effect/vitest"
import { HISTORY_SIZE, ProcessEventLog } from "../../../../src/node/directory/processEventLog.ts"
import { times } from "../../../support/stubs.ts"

it("a repeated event is counted within its epoch, and the least recent event is evicted", () => {
  const log = new ProcessEventLog()
  for (const [atMs, epoch] of [1, 2, 3, 1].entries()) log.add({ sworm: "s", name: "a", epoch }, "crashed", atMs)
  times(HISTORY_SIZE - 2, (epoch) => log.add({ sworm: "t", name: "a", epoch }, "crashed", 9))
  expect(log.of("s", "a")).toMatchObject([{ epoch: 3, count: 1 }, { epoch: 1, count: 2, atMs: 3 }])
})
