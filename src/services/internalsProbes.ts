/** Reports the failed probes of Effect's and Deno's internals. `docs/internals/reliances.md` describes each probe. */
import { Effect } from "effect"
import { clientMiddlewareProbe } from "../messaging/calls/clientMiddleware.ts"
import { hashCollectionsProbe } from "../model/schemas/carriedFields.ts"
import { redactedSchemaProbe } from "../model/schemas/masking.ts"
import { checkNamesProbe } from "../model/schemas/shapes.ts"
import { primaryKeyProbe } from "../process/definition/annotations.ts"
import { InvalidInput } from "../SwormError.ts"
import { asyncContextProbe } from "../util/effect/denoInternals.ts"
import {
  childFibersProbe,
  contextMapProbe,
  effectIteratorProbe,
  exitPrototypeProbe,
  interruptibleProbe,
  stepCounterProbe
} from "../util/effect/effectInternals.ts"
import type { Probe } from "../util/effect/internalsProbe.ts"
import { serviceLookupProbe } from "../util/effect/serviceKeys.ts"
import { errorPrinterProbe } from "../util/effect/taggedError.ts"
import { refWritesProbe } from "../util/effect/watchedRef.ts"
import { warn } from "../util/log.ts"

interface Reliance {
  readonly probe: Probe
  /** The consequence of a failed probe. */
  readonly consequence: string
  /** The software whose internals are probed, if that is not Effect. */
  readonly on?: "Deno"
  /** Whether a node could corrupt data if it ran without this internal. */
  readonly isRequired?: true
}

/** The internals on which a node relies, by the names that the log shows. */
export const NODE_RELIANCES: Readonly<Record<string, Reliance>> = {
  "Ref writes": {
    probe: refWritesProbe,
    consequence: "Changes of a state could be lost, so this node doesn't start",
    isRequired: true
  },
  "primary keys": {
    probe: primaryKeyProbe,
    consequence: "A call with an idempotency key could run twice, so this node doesn't start",
    isRequired: true
  },
  "Redacted schema": {
    probe: redactedSchemaProbe,
    consequence: "Operators see no part of a state that is transformed or can't be decoded, since it may be a secret"
  },
  "hash collections": {
    probe: hashCollectionsProbe,
    consequence:
      "During a deploy, old nodes may refuse to change states that have new fields in classes, options or maps"
  },
  "interruptible flag": {
    probe: interruptibleProbe,
    consequence: "A failed stream can change its state until the stream ends, and a nested call may outlive its caller"
  },
  "child fibers": { probe: childFibersProbe, consequence: "The turns of processes with sends are slower" },
  "client middleware": {
    probe: clientMiddlewareProbe,
    consequence: "Calls of messages with a middleware fail, and web clients send calls without their middleware"
  },
  "step counter": { probe: stepCounterProbe, consequence: "Calls are slower, and long loops yield less often" },
  "effect iterator": { probe: effectIteratorProbe, consequence: "Calls and lookups are slower" },
  "exit prototype": { probe: exitPrototypeProbe, consequence: "Lookups are slower" },
  "context map": { probe: contextMapProbe, consequence: "Processes may use more memory" },
  "check names": {
    probe: checkNamesProbe,
    consequence: "Warnings about different schemas on two nodes may be missing or wrong"
  },
  "service lookup": {
    probe: serviceLookupProbe,
    consequence: "The error for a missing service doesn't say which layer to provide"
  },
  "error printer": {
    probe: errorPrinterProbe,
    consequence: "Logged errors may begin with the name of a process instead of their tag"
  },
  "async context": {
    probe: asyncContextProbe,
    consequence: "Fibers may leak memory each time that they wait",
    on: "Deno"
  }
}

const reportedNames = new Set<string>()

/** Runs all probes, and warns about each failed probe once per program. Dies if a required internal has changed. */
export const checkInternals = Effect.fnUntraced(function* (): Effect.fn.Return<void> {
  for (const [name, { consequence, isRequired, on = "Effect", probe }] of Object.entries(NODE_RELIANCES)) {
    if (probe.passes || reportedNames.has(name)) continue
    const detail = `Sworm's probe "${name}" has failed. ${consequence}. Upgrade Sworm, or use an earlier ${on}`
    if (isRequired) return yield* Effect.die(new InvalidInput({ what: `version of ${on}`, detail }))
    reportedNames.add(name)
    yield* warn(`The internals of ${on} have changed: ${detail}`)
  }
})
