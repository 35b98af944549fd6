import { expect, it } from "@effect/vitest"
import { LoadShedding, shedIfStoreIsSlow } from "../../../../src/process/load/loadShedding.ts"
import { stub, times } from "../../../support/stubs.ts"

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

/** A mailbox whose messages have taken 10 ms each for three seconds. Its node is overloaded if work waits there. */
const openMailbox = (length: number, waitingOnNode = 0) => {
  let nowMs = 0
  const [queued, responses] = [times(length, () => ({ message: {} })), [] as Array<unknown>]
  const pacer = { admitted: { size: 0 }, messages: { size: waitingOnNode, isOverloaded: () => true } }
  const cancel = (envelope: { message: object }) => queued.splice(queued.indexOf(envelope), 1).length === 1
  const shedding = new LoadShedding(
    stub({ name: "p", nowMs: () => nowMs, queued, cancel, loadMonitor: { pacer, refused: () => {} } })
  )
  const serve = (count: number) => times(count, () => (nowMs += 10, shedding.served()))
  const offer = (fields: object): boolean => {
    const envelope = { message: {}, chain: [], answer: (exit: unknown) => responses.push(exit), ...fields }
    return shedding.admits(envelope as never) && queued.push(envelope) > 0
  }
  serve(300)
  return { offer, queued, responses, serve }
}

it.each([
  ["a call that will begin in time", { timeoutMs: 1010 }, true],
  ["a call that would be late", { timeoutMs: 1000 }, false],
  ["a call that has spent most of its time elsewhere", { timeoutMs: 9000, deadlineMs: 4000 }, false],
  ["a cast", {}, true],
  ["a stored send", { timeoutMs: 1, message: { isStoredSendsMessage: true } }, true]
])("a mailbox with a second of work rejects only late calls: %s", (_, fields, isAdmitted) => {
  const { offer, responses } = openMailbox(100)
  expect([offer(fields), responses.length]).toEqual([isAdmitted, isAdmitted ? 0 : 1])
})

it.each([[1, [], false], [0, [], true], [1, ["caller"], true]])(
  "an overloaded node admits a call only to an empty mailbox, or from a handler (%i waiting, chain %j)",
  (length, chain, isAdmitted) => expect(openMailbox(length, 1).offer({ timeoutMs: 5000, chain })).toBe(isAdmitted)
)

it("an admitted call is removed and answered once it can no longer begin in time", () => {
  const { offer, queued, responses, serve } = openMailbox(100)
  expect([offer({ timeoutMs: 1050 }), offer({ timeoutMs: 9000 })]).toEqual([true, true])
  serve(13)
  expect([queued.slice(100), responses.length]).toMatchObject([[{ timeoutMs: 9000 }], 1])
})
