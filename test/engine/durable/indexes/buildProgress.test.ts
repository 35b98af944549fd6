import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { NO_BUILD } from "../../../../src/protocol/rules/builds.ts"
import { invalidateBuild, writeBuild } from "../../../../src/durable/indexes/buildProgress.ts"
import { stub } from "../../../support/stubs.ts"

const rowsOf = (isStored: boolean) =>
  stub<Parameters<typeof writeBuild>[0]>({
    newId: () => "id",
    requests: { run: (_: string, run: () => unknown) => run() },
    store: { commit: () => Effect.succeed(isStored) }
  })

it.effect("an invalidation resets a build in its next version, once, and fails if another host was first", () =>
  Effect.gen(function* () {
    const build = { version: 4, generation: 2, phase: "rows", from: "p", failure: "x" } as const
    const invalid = yield* invalidateBuild(rowsOf(true), "i", build)
    expect(invalid).toEqual({ ...NO_BUILD, version: 5 })
    expect(yield* invalidateBuild(rowsOf(true), "i", invalid)).toEqual(invalid)
    expect((yield* Effect.flip(invalidateBuild(rowsOf(false), "i", build))).detail).toContain("another host")
  }))
