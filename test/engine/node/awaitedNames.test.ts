import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { AwaitedNames } from "../../../src/node/awaitedNames.ts"
import { stub, timeParts, times } from "../../support/stubs.ts"

it.effect("other hosts get batches of up to 200 awaited names, without those that have started", () =>
  Effect.gen(function* () {
    const { fork } = yield* timeParts
    const sent: Array<unknown> = []
    const requests = {
      answer: () => {},
      ask: (id: string, _: unknown, { names }: { names: unknown }) => Effect.sync(() => sent.push([id, names]))
    }
    const directory = { find: (_: string, name: string) => name === "0" ? {} : undefined }
    const awaited = new AwaitedNames(
      stub({ directory, fork, requests, isDurable: () => true, node: { id: "a" } }),
      stub({ of: () => [{ id: "a" }, { id: "b" }] })
    )
    for (const names of [times(201, String), ["0"], ["late", "late"]]) {
      for (const name of names) awaited.note("s", name)
      yield* TestClock.adjust(100)
    }
    expect(sent).toEqual([["b", times(200, String).slice(1)], ["b", ["late"]]])
  }))
