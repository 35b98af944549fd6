import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { awaitFirstStates } from "../../../../src/durable/indexes/awaitFirstStates.ts"
import { BUILD_PAGE_SIZE } from "../../../../src/durable/indexes/builder.ts"
import { NO_BUILD } from "../../../../src/protocol/rules/builds.ts"
import { stub, times } from "../../../support/stubs.ts"

it.effect("a build continues after a full page of names, and is whole after a shorter page", () =>
  Effect.gen(function* () {
    const advance = (count: number) => {
      const access = {
        use: () => Effect.succeed(times(count, (index) => ({ name: `p${index + 1}` }))),
        decode: () => "undecodable"
      }
      return awaitFirstStates(stub({ durable: { hasStore: true, access } }), {
        ...NO_BUILD,
        phase: "names",
        from: "a",
        failure: "earlier"
      })
    }
    expect(yield* advance(BUILD_PAGE_SIZE)).toEqual({ ...NO_BUILD, phase: "names", from: `p${BUILD_PAGE_SIZE}` })
    expect(yield* advance(BUILD_PAGE_SIZE - 1)).toEqual({ ...NO_BUILD, phase: "whole" })
  }))
