import { expect, it } from "@effect/vitest"
import { shedIfStoreIsSlow } from "../../../../src/process/load/loadShedding.ts"
import { stub } from "../../../support/stubs.ts"

it("a slow store is judged by the commits that a call has to wait for, and by the call's remaining time", () => {
  const questions: Array<unknown> = []
  const store = { whyRejected: (...question: Array<unknown>) => void questions.push(question) }
  for (
    const fields of [{ isFree: true }, { options: { snapshot: { groupCommit: true } } }, { handlers: {} }, {
      isAtomic: false
    }]
  ) {
    shedIfStoreIsSlow(
      stub({
        isAtomic: true,
        waiting: 3,
        options: {},
        handlers: { hasBegunAnyHandler: true },
        nowMs: () => 100,
        loadMonitor: { store },
        ...fields
      }),
      stub({ chain: [], deadlineMs: 500, timeoutMs: 1000, message: {} })
    )
  }
  expect(questions).toEqual([[400, 1, false], [400, 2, false], [400, 5, true]])
})
