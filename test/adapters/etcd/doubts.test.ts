// Etcd refuses a registration because the name is taken, perhaps by that registration itself, whose response was lost.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import type { Claim } from "../../../src/protocol/rules/claims.ts"
import { nodeOf, registrationId, sectionId } from "../../../src/protocol/rules/ids.ts"
import { nameKey } from "../../../src/protocol/wire/wire.ts"
import type { RegistryChange } from "../../../src/Registry.ts"
import { NameTaken } from "../../../src/SwormError.ts"
import { Topic } from "../../../src/util/concurrency/topic.ts"
import type { Core } from "../../../src/node/core.ts"
import { Directory } from "../../../src/node/directory/directory.ts"
import { Replica } from "../../../src/protocol/rules/replica.ts"
import { LostResponses } from "../../../src/registry/lostResponses.ts"
import { LateBound } from "../../../src/util/lateBound.ts"

const [asking, holding] = [sectionId("a", 1), sectionId("b", 1)]
const [mine, other] = [registrationId(1, asking), registrationId(2, asking)]
const [sworm, name, epoch] = ["Bells", "bell", 7]
const ref = { sworm, name, node: nodeOf(holding), epoch }

const claimOf = (registration: string, at = epoch): Claim => ({
  epoch: at,
  start: 1,
  registrations: [registration],
  mode: "live",
  merged: [],
  continuity: 1,
  spec: undefined,
  metadata: undefined,
  groups: []
})

/** The parts of a node that decide about a refusal: its directory, and an external store. */
const started = Effect.gen(function* () {
  const directory = new Directory({
    isGone: () => false,
    isOwn: () => false,
    cold: () => new Replica("1/cold", () => {}),
    coolAfterMs: Infinity,
    coolFrom: 0,
    nowMs: () => 0,
    wallMs: () => 0,
    listener: new LateBound()
  }, yield* Topic.make<RegistryChange>(1))
  const parts = {
    directory,
    nowMs: () => 0,
    authority: { registered: () => Effect.succeed(ref) },
    sections: { replica: { version: () => 3 } }
  }
  const spec = { type: "Bell", args: null, restart: "transient" } as const
  const registration = { sworm, name, spec, metadata: undefined, leaseMs: undefined, aliasOf: undefined }
  const doubts = new LostResponses({ parts } as unknown as Core, mine, registration)
  const learn = (claim: Claim): void => directory.apply(holding, nameKey(sworm, name), { claim, tombstone: undefined })
  return { learn, refused: doubts.refused(new NameTaken({ ref })) }
})

describe("a registration that is rejected because its name is taken", () => {
  it.effect("succeeds if that same registration holds the name", () =>
    Effect.gen(function* () {
      const { learn, refused } = yield* started
      learn(claimOf(mine))
      assert.deepStrictEqual(yield* refused, { section: holding, version: 3, epoch })
    }))

  it.effect("waits for the holder's claim, and succeeds if that is its own", () =>
    Effect.gen(function* () {
      const { learn, refused } = yield* started
      learn(claimOf(other, epoch - 1))
      const outcome = yield* Effect.forkChild(refused, { startImmediately: true })
      yield* TestClock.adjust(100)
      assert.isUndefined(outcome.pollUnsafe())
      learn(claimOf(mine))
      yield* TestClock.adjust(100)
      assert.strictEqual(outcome.pollUnsafe()?._tag, "Success")
    }))

  it.effect("fails if another registration holds the name, even an unknown one", () =>
    Effect.gen(function* () {
      const { learn, refused } = yield* started
      const outcome = yield* Effect.forkChild(Effect.flip(refused), { startImmediately: true })
      yield* TestClock.adjust("5 seconds")
      assert.strictEqual(outcome.pollUnsafe()?._tag, "Success")
      learn(claimOf(other))
      assert.deepStrictEqual(yield* Effect.flip(refused), new NameTaken({ ref }))
    }))
})
