/** The data of requests that register, find and end names. */
import { Exit } from "effect"
import type { RegistrationId, SectionId } from "../../../protocol/rules/ids.ts"
import { asArray, asCount, asText, asTexts, decodeSpec, encodeSpec } from "../../../protocol/wire/wire.ts"
import { decodeRegisterError, encodeRegisterError, type RegisterError, StartFailed } from "../../../SwormError.ts"
import {
  count,
  fields,
  flag,
  format,
  list,
  mapped,
  maybe,
  millis,
  nullable,
  omissible,
  or,
  pair,
  plain,
  text,
  texts,
  type ValueOf,
  type WireFormat
} from "../../../protocol/wire/formats.ts"

/** A registration that was made: where its claim is written. */
export interface Registered {
  readonly section: SectionId
  readonly version: number
  readonly epoch: number
}

/** The fields with which most bodies begin. */
export const named = { sworm: text, name: text }

const data = {
  /** Missing for an adopted name, which runs already on the node that registers it. */
  spec: maybe(format("spec", decodeSpec, encodeSpec)),
  metadata: maybe(plain),
  leaseMs: nullable(millis)
}

const registration = fields({ ...named, ...data, aliasOf: nullable(text) })

/** A registration as requested. `aliasOf` is set for an alias: the name of the process that gets it. */
export type Registration = ValueOf<typeof registration>

/** Sections that mention the name, with the versions that the caller has. */
const seen = list(pair(text, count))

export const toRegister = fields({
  view: count,
  reg: text,
  registration,
  caller: text,
  seen,
  maxLife: omissible(count)
})

/**
 * A request to a registrar. `view` is the hash of the view with which the caller has selected it. `maxLife` is the latest life
 * that may get an alias.
 */
export type RegisterRequest = ValueOf<typeof toRegister>

/** Requests with the same view and caller, which are sent once. */
export const allToRegister: WireFormat<ReadonlyArray<RegisterRequest>> = mapped(
  fields({ view: count, caller: text, all: list(fields({ reg: text, registration, seen })) }),
  ({ all, caller, view }): ReadonlyArray<RegisterRequest> =>
    all.map(({ reg, registration, seen }) => ({ view, reg, registration, caller, seen })),
  (all) => ({ view: all[0]!.view, caller: all[0]!.caller, all })
)

export const toStart = fields({ ...named, reg: text, epoch: count, start: count, ...data })

/** The outcome of an attempt to register a name; `"again"` if it has to be repeated. */
export type AttemptOutcome = Exit.Exit<Registered | "again", RegisterError>

export const outcome: WireFormat<AttemptOutcome> = format<AttemptOutcome>(
  "[0, section, version, epoch] | [1, error] | [2]",
  (u) => {
    const [kind, first, version, epoch] = asArray(u)
    if (kind === 0) return Exit.succeed({ section: asText(first), version: asCount(version), epoch: asCount(epoch) })
    return kind === 1 ? Exit.fail(decodeRegisterError(first)) : Exit.succeed("again")
  },
  (exit) => {
    if (exit._tag === "Success") {
      return exit.value === "again" ? [2] : [0, exit.value.section, exit.value.version, exit.value.epoch]
    }
    const reason = exit.cause.reasons[0]
    const error = reason?._tag === "Fail"
      ? reason.error
      : new StartFailed({ name: "", node: "", detail: String(exit.cause) })
    return [1, encodeRegisterError(error)]
  }
)

/** The holder of a name, and whether it has the name by the registration in question. */
export const holder = fields({ section: text, version: count, epoch: count, isSame: flag })

/** Whether the asker can wake a durable name itself. Visitors and earlier releases don't say so. */
export const canWake: WireFormat<boolean> = {
  ...format("flag", (u) => u === "wakes", () => "wakes"),
  omits: (can) => !can
}

export const location = fields({ name: text, section: text, epoch: count, continuity: count, isAdopted: flag })

// ---- ends

/** A request to a holder: ends these registrations of the name, and no later ones. */
export const toEnd = fields({ ...named, registrations: texts })
export type ToEnd = ValueOf<typeof toEnd>

/** Requests about names of one sworm, which is sent once. */
export const allToEnd: WireFormat<ReadonlyArray<ToEnd>> = mapped(
  fields({ sworm: text, all: list(fields({ name: text, registrations: texts })) }),
  ({ all, sworm }): ReadonlyArray<ToEnd> => all.map(({ name, registrations }) => ({ sworm, name, registrations })),
  (all) => ({ sworm: all[0]!.sworm, all })
)

/**
 * Answer of a holder: the version of its tombstone, its own registrations if they are others, `null` if it has done
 * nothing, or `"perhaps"` if that is unknown.
 */
export type HolderAnswer = number | ReadonlyArray<RegistrationId> | "perhaps" | null

export const holderAnswer: WireFormat<HolderAnswer> = or(
  format("version | [reg, …]", (u) => Array.isArray(u) ? asTexts(u) : asCount(u)),
  "perhaps",
  null
)
