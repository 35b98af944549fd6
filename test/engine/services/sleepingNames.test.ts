import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { findSleepingName, requestSleepingName } from "../../../src/services/inspection/sleepingNames.ts"
import { stub } from "../../support/stubs.ts"

it.effect("a sleeping name is requested from a host with the store, unless the caller can't wait", () =>
  Effect.gen(function* () {
    const parts = {
      node: { id: "a" },
      directory: { ref: () => undefined },
      requests: { ask: (id: string) => Effect.fail({ detail: `${id} is down` }) }
    }
    const engine = { core: { parts }, durable: { storesNamesOf: () => false, storeHostsOf: () => [{ id: "b" }] } }
    const request = requestSleepingName(stub(engine), "s", "p")
    expect([yield* request, Effect.runSync(request)]).toEqual(["b is down", undefined])
    expect(yield* findSleepingName(stub(engine), "s", "p")).toEqual(undefined)
  }))
