/** Generators and short notations for claims, for tests of the protocol. */
import { Schema } from "effect"
import type { Claim, Held, Mode, NameEntry, Tombstone } from "../../src/protocol/rules/claims.ts"

export const int = (minimum: number, maximum: number): Schema.Codec<number> =>
  Schema.Int.check(Schema.isBetween({ minimum, maximum }))

export const list = <S extends Schema.Constraint>(item: S, minimum: number, maximum: number): Schema.$Array<S> =>
  Schema.Array(item).check(Schema.isBetweenLength(minimum, maximum))

/** Text without lone surrogates, which all runtimes encode alike. */
export const text: Schema.String = Schema.String.check(
  Schema.makeFilter((value: string) => !/\p{Cs}/u.test(value))
)

export const spec: Claim["spec"] = { type: "Counter", args: { start: 1 }, restart: "transient" }

export const claim = (epoch: number, registrations: ReadonlyArray<string>, change: Partial<Claim> = {}): Claim => ({
  epoch,
  start: 1000,
  registrations,
  mode: "live",
  merged: [],
  continuity: 1000,
  spec,
  metadata: undefined,
  groups: [],
  successor: undefined,
  extras: undefined,
  ...change
})

export const released = (epoch: number, registrations: ReadonlyArray<string>, successor?: string): Claim =>
  claim(epoch, registrations, { mode: "released", successor })

export const prepared = (epoch: number, registrations: ReadonlyArray<string>): Claim =>
  claim(epoch, registrations, { mode: "prepared" })

export const adopted = (epoch: number, registrations: ReadonlyArray<string>): Claim =>
  claim(epoch, registrations, { mode: "adopted", spec: undefined })

export const tombstone = (
  epoch: number,
  registrations: ReadonlyArray<string>,
  reason: Tombstone["reason"] = "Unregistered"
): Tombstone => ({ epoch, registrations, reason })

export const entry = (claim: Claim | undefined, tombstone?: Tombstone): NameEntry => ({ claim, tombstone })

export const held = (section: string, claim: Claim): Held => ({ section, claim })

export const modes: ReadonlyArray<Mode> = ["live", "prepared", "released", "adopted"]
