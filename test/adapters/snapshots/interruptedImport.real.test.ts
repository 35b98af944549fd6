// An import of an old store can be interrupted at any of its steps.
import { describe, expect, it } from "@effect/vitest"
import { Deferred, Effect } from "effect"
import { newFile } from "../setup/support.ts"
import { makeOldStore, type OldStore } from "./diaries.ts"
import { importAll, openStore } from "./imports.ts"

describe.each([["on demand", false], ["at the start", true]])("an import %s", (_, isListed) => {
  it.live("loses nothing if its node stops at any request to the old store", () =>
    Effect.gen(function* () {
      for (let lastStep = 0, isStopped = true; isStopped; lastStep++) {
        const [database, old] = [yield* newFile, yield* makeOldStore]
        const before = old.entries()
        const stop = yield* Deferred.make<boolean>()
        let steps = 0
        const step = Effect.suspend(() =>
          steps++ < lastStep ? Effect.void : Effect.andThen(Deferred.succeed(stop, true), Effect.never)
        )
        const stopping: OldStore = {
          ...old,
          get: (...key) => Effect.tap(old.get(...key), step),
          remove: (...key) => Effect.andThen(step, Effect.tap(old.remove(...key), step))
        }
        isStopped = yield* Effect.raceFirst(
          Deferred.await(stop),
          Effect.as(importAll(database, stopping, isListed), false)
        )
        yield* importAll(database, old, isListed)
        const after = yield* Effect.scoped(Effect.flatMap(
          openStore(database, {}),
          (store) => Effect.forEach(before, ([key]) => Effect.map(store.get(...key), (data) => data?.join()))
        ))
        expect([after, old.entries()]).toEqual([before.map(([, data]) => data.join()), []])
      }
    }))
})
