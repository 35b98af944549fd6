// Nightly only.
// A transfer is whole or absent, whenever its nodes are killed. Nobody calls the sender until all is settled.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Account, ADA, type Backend, backends, BO, Tellers, type Write } from "./tellers.ts"

const steps = ["+debit", `>${BO} +credit`, `>${BO} +half;fail`]
const WHOLE = JSON.stringify([["credit"], ["debit", "Failed: +half;fail"]])
const ABSENT = JSON.stringify([[], []])

const opened = (backend: Backend, seed: number) => new Tellers(backend, seed).open(["a", "b"], ADA, BO)

const begin = (bank: Tellers) =>
  bank.cluster.begin("a", (names) => Effect.exit(names.client(Account, ADA).Do({ steps })))

/** Kills a node or all, and returns what both accounts have in the end. */
const outcomeAfter = async (bank: Tellers, lost: string): Promise<string> => {
  if (lost === "all") await bank.restart("c")
  else bank.cluster.world.crash(lost)
  const left = bank.cluster.world.running[0]!.id
  await bank.until(
    "no claim of a dead node is left",
    () => [ADA, BO].every((name) => !bank.cluster.isRegistered(left, name) || bank.cluster.whereis(left, name) === left)
  )
  await bank.cluster.pass(500)
  await bank.settled()
  return JSON.stringify([await bank.lines(left, BO), await bank.lines(left, ADA)])
}

describe.each(backends)("on %s, a money transfer between two processes by a send", (backend) => {
  it.each(["before", "after"])(
    "is atomic if the writing node or all nodes are killed at any write (%s it)",
    async (when) => {
      const calm = await opened(backend, 1)
      const first = calm.written.length
      begin(calm)
      await calm.cluster.pass(20_000)
      const count = calm.written.length - first
      assert.isAtLeast(count, 6)
      const outcomes = new Set<string>()
      for (let at = 1; at <= count; at++) {
        for (const isAll of [true, false]) {
          const bank = await opened(backend, 1)
          let reached: Write | undefined
          bank.onWrite = (write, apply) =>
            bank.written.length !== first + at ? apply : Effect.andThen(
              when === "after" ? apply : Effect.void,
              Effect.suspend(() => (reached = write, Effect.never))
            )
          const call = begin(bank)
          await bank.cluster.world.timeline.pass(bank.cluster.nowMs + 20_000, () => reached !== undefined)
          const isAcknowledged = call.exit?._tag === "Success" && call.exit.value._tag === "Success"
          const outcome = await outcomeAfter(bank, isAll ? "all" : reached!.node)
          assert.oneOf(outcome, isAcknowledged ? [WHOLE] : [WHOLE, ABSENT], `write ${at}: ${JSON.stringify(reached)}`)
          outcomes.add(outcome)
        }
      }
      assert.include([...outcomes], WHOLE)
    }
  )

  // the strict backend's writes of names, and the frames between the writes
  it.each(["all", "a", "b"])("is atomic at whichever moment a node is lost (%s)", async (lost) => {
    const outcomes = new Set<string>()
    for (let atMs = 0; atMs < 100; atMs += 11) {
      const bank = await opened(backend, atMs + 1)
      begin(bank)
      await bank.cluster.pass(atMs)
      outcomes.add(await outcomeAfter(bank, lost))
    }
    outcomes.delete(ABSENT)
    assert.deepStrictEqual([...outcomes], [WHOLE])
  })
})
