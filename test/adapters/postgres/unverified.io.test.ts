// The doctor's notice of a certificate that is not verified. The client connects at its first statement, and here has none.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory } from "@sworm/sworm"
import { makeDiagnosis } from "../../../adapters/observe/diagnosis.ts"
import * as Metrics from "../../../adapters/observe/metrics.ts"
import { Membership } from "../../../src/Membership.ts"
import { ownClient } from "./databases.ts"

it.live.each(
  [
    ["db.invalid/d", 1],
    ["db.invalid/d?sslmode=disable", 1],
    ["db.invalid,localhost,other.invalid/d?sslmode=require", 2],
    ["db.invalid/d?sslmode=verify-full", 0],
    ["localhost,127.0.0.1,[::1]/d", 0]
  ] as const
)("sworm doctor reports only remote hosts with unverified TLS: %s", ([address, count]) =>
  Effect.gen(function* () {
    const notices = Effect.map(
      makeDiagnosis(yield* Membership, yield* Metrics.MetricsRefresh),
      (all) => all.filter(({ isNotice, isWell, text }) => isNotice && isWell && text.includes("is not verified"))
    )
    const client = Layer.build(ownClient({ url: `postgres://user@${address}` }))
    assert.lengthOf(yield* Effect.scoped(Effect.andThen(client, notices)), count)
    assert.isEmpty(yield* notices)
  }).pipe(Effect.provide(Layer.provideMerge(Metrics.layer, Memory.layer))))
