import { expect, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { TestClock } from "effect/testing"
import { moveOnStrictBackend } from "../../../src/handoff/moveOnStrictBackend.ts"
import { type Released, sendCommits } from "../../../src/handoff/targetRequests.ts"
import type { Core } from "../../../src/node/core.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub, timeParts } from "../../support/stubs.ts"

it.effect.each([
  { title: "is retried until the move's deadline", isGone: false, isAccepted: true, sent: [0, 0, 200, 400] },
  { title: "isn't retried if its target is gone", isGone: true, isAccepted: true, sent: [0] },
  { title: "isn't sent if the database rejects the release", isGone: false, isAccepted: false, sent: [] }
])("a commit $title", ({ isAccepted, isGone, sent }) =>
  Effect.gen(function* () {
    const { nowMs } = yield* timeParts
    const attempts: Array<number> = []
    const core = stub<Core>({
      parts: {
        nowMs,
        members: { isGone: () => isGone },
        options: { handoffTimeoutMs: 400 },
        requests: { ask: () => Effect.failSync(() => attempts.push(nowMs())) }
      }
    })
    const backend = moveOnStrictBackend(core, stub({ accepted: () => Effect.succeed(isAccepted) }), stub({}))
    const commit = yield* Effect.forkChild(
      sendCommits(core, backend, "b", sectionId("b", 1), [stub({ process: {}, parts: [{ messages: [] }] })])
    )
    yield* TestClock.adjust(2000)
    expect([attempts, commit.pollUnsafe()]).toEqual([sent, Exit.void])
  }))

it.effect.each([
  { rejected: [0], committed: [["second", "third"]] },
  { rejected: [1, 2], committed: [["first"]] }
])(
  "a batch is committed without the releases $rejected, which the database rejects",
  ({ committed, rejected }) =>
    Effect.gen(function* () {
      const requests: Array<ReadonlyArray<string>> = []
      const ask = (_node: string, _method: unknown, commits: ReadonlyArray<{ readonly name: string }>) =>
        Effect.sync(() => requests.push(commits.map(({ name }) => name)))
      const core = stub<Core>({ parts: { nowMs: () => 0, options: { handoffTimeoutMs: 400 }, requests: { ask } } })
      const accepted = (version: number) => Effect.succeed(!rejected.includes(version))
      const batch = ["first", "second", "third"].map((name, version) =>
        stub<Released>({ process: { name }, version, parts: [{ messages: [] }] })
      )
      yield* sendCommits(core, moveOnStrictBackend(core, stub({ accepted }), stub({})), "b", sectionId("b", 1), batch)
      expect(requests).toEqual(committed)
    })
)
