/** Generates the encoded bodies and responses of a release's requests, from the table of requests in that release. */
import { Exit, Record as Rec } from "effect"
import type { WireFormat } from "../../src/protocol/wire/formats.ts"
import type { Dice } from "../simulation/programs/dice.ts"
import { importWithRelease, read, type Release } from "./version.ts"

/** A format that records which export of `formats.ts` has created it, and from which arguments. */
export interface TracedFormat extends WireFormat<unknown> {
  readonly origin: readonly [name: string, ...args: ReadonlyArray<unknown>]
}

type TracedRequests = Readonly<
  Record<string, { readonly number: number; readonly body: TracedFormat; readonly reply: TracedFormat }>
>

const FORMATS = "src/protocol/wire/formats.js"

/** Returns the code of a module that wraps each export of the release's `formats.js`, given the code of that file. */
const tracingModule = (code: string): string => `
  import * as formats from "./untracedFormats.js"
  const trace = (name, value) => typeof value === "function"
    ? (...args) => ({ ...value(...args), origin: [name, ...args] })
    : { ...value, origin: [name] }
  export const { ${/export\{(.+?)\}/.exec(code)![1]} } =
    Object.fromEntries(Object.entries(formats).map(([name, value]) => [name, trace(name, value)]))`

/** Imports the requests of a release from a copy of its package, since the original formats hide their nested fields. */
export const importRequests = async (release: Release): Promise<TracedRequests> => {
  const original = read(release).package
  const copy = Rec.mapKeys({
    ...original,
    "src/protocol/wire/untracedFormats.js": original[FORMATS]!,
    [FORMATS]: tracingModule(original[FORMATS]!)
  }, (path) => `node_modules/traced/${path}`)
  const table = "node_modules/traced/src/messaging/requests/table.js"
  return (await importWithRelease<{ Method: TracedRequests }>(release, table, copy)).Method
}

/**
 * Returns generators for the formats that don't consist of other formats, by their `shape`. A record with a hand-written
 * codec is described by the names of its fields, so that the release's encoder decides their order.
 */
const valuesOn = (dice: Dice): Readonly<Record<string, () => unknown>> => {
  const count = () => 1000 + dice.below(1_000_000)
  const flag = () => dice.chance(0.5)
  const text = () => `text ${count()}`
  const texts = () => [text(), text()]
  const section = () => `${count()}/node`
  const bytes = () => Uint8Array.of(dice.below(256), dice.below(256))
  const counts = (...keys: ReadonlyArray<string>) => Object.fromEntries(keys.map((key) => [key, count()]))
  const spec = () => ({
    type: text(),
    args: text(),
    restart: dice.pick(["permanent", "transient", "temporary"]),
    options: {
      ...counts("startTimeoutMs", "shutdownTimeoutMs", "idleTimeoutMs", "mailboxCapacity"),
      restartLimit: counts("max", "withinMs"),
      handoff: flag()
    }
  })
  const timer = () => ({
    ...counts("atMs", "everyMs"),
    id: text(),
    tag: text(),
    payload: text(),
    cron: dice.pick([undefined, { schedule: text(), sinceMs: count() }])
  })
  const extras = () => ({
    aliases: texts(),
    timers: [timer()],
    leaseMs: count(),
    link: { ...counts("failed", "answered"), strategy: dice.pick(["one_for_all", "rest_for_one"]), names: texts() },
    isDown: flag(),
    hasSends: flag(),
    replicas: { ...counts("epoch", "seq"), nodes: [section()], after: texts() },
    suspicion: {
      ...counts("takeovers", "atMs", "trialMs", "deaths", "deathsApart", "untilMs"),
      attempt: text(),
      mark: { attempt: text(), isApart: flag() }
    }
  })
  const schemaShape = () => {
    const plain = { is: "plain", type: text(), rules: texts() }
    const of = [{ is: "only", type: text(), value: text() }, { is: "stream", of: plain }, { is: "cut", hash: count() }]
    const fields = [{ name: text(), isOptional: flag(), shape: { is: "union", of } }]
    return { is: dice.pick(["object", "array"]), fields, rest: plain, rules: texts() }
  }
  return {
    bytes,
    count,
    flag,
    section,
    spec,
    text,
    timer,
    data: text,
    ms: count,
    "[text, …]": texts,
    "[node, …]": texts,
    "true | null": flag,
    '"coming" | "absent"': flag,
    "version | [reg, …]": () => dice.pick([count(), texts()]),
    "[writer, first, last]": () => [text(), count(), count()],
    "[[collection, generation], …]": () => new Map([[text(), text()]]),
    "[0, section, version, epoch] | [1, error] | [2]": () =>
      dice.pick([
        Exit.succeed({ ...counts("version", "epoch"), section: section() }),
        Exit.fail(text()),
        Exit.succeed("again")
      ]),
    reason: () => dice.pick(["Busy", "Refused"]),
    status: () => dice.pick(["starting", "running"]),
    headers: () => ({ authorization: text() }),
    span: () => ({ traceId: "a".repeat(32), spanId: "b".repeat(16), sampled: flag() }),
    parts: () => counts("waiting", "handler", "replicas", "store", "busy"),
    patch: () => ({ length: count(), tail: dice.below(100), parts: [[dice.below(100), bytes()]] }),
    settings: () => [
      { option: "preset", of: texts(), value: text() },
      { option: "messages", of: texts(), value: texts() },
      { option: "state", of: texts(), value: schemaShape() }
    ],
    snapshot: () => ({
      ...counts("epoch", "seq", "takenMs", "continuity"),
      holder: section(),
      after: texts(),
      isComplete: flag(),
      type: text(),
      state: bytes(),
      handled: texts()
    }),
    claim: () => ({
      ...counts("epoch", "start", "continuity"),
      registrations: texts(),
      mode: dice.pick(["live", "prepared", "released", "adopted"]),
      merged: texts(),
      spec: spec(),
      metadata: text(),
      groups: texts(),
      successor: section(),
      extras: extras()
    })
  }
}

/** Returns a function that generates a random value of a format, as it is on the wire. */
export const samplerOn = (dice: Dice): (format: TracedFormat) => unknown => {
  const values = valuesOn(dice)
  const sampleFields = (formats: unknown): ReadonlyArray<unknown> =>
    Object.values(formats as Record<string, TracedFormat>).flatMap((field) =>
      field.isRest ? sample(field) : [sample(field)]
    )
  const sample = (format: unknown): unknown => {
    const { encode, origin: [name, ...args], shape } = format as TracedFormat
    const [first, second] = args
    const usuallyFirst = (other: unknown): unknown => dice.chance(0.8) ? sample(first) : other
    switch (name) {
      case "fields":
      case "exactFields":
        return sampleFields(first)
      case "flagged":
        return dice.chance(0.5) ? [true, ...sampleFields(first)] : [false, ...sampleFields(second)]
      case "variants":
        return dice.pick(Object.values(first as object).map((formats, at) => [at, ...sampleFields(formats)]))
      case "list":
        return [sample(first), sample(first)]
      case "pair":
        return args.map(sample)
      case "maybe":
      case "nullable":
      case "omissible":
        return usuallyFirst(null)
      case "or":
        return usuallyFirst(dice.pick(args.slice(1)))
      case "orText":
        return usuallyFirst("text")
      case "mapped":
      case "orBadFrame":
      case "rest":
        return sample(first)
      case "ofLength":
        return sample(second)
      case "constant":
      case "empty":
      case "indexed":
      case "oneOf":
        return encode(dice.pick(args))
    }
    const value = values[shape]
    if (value === undefined) {
      throw new Error(`The format ${name} (${shape}) has no samples. Add it to requestSamples.ts`)
    }
    return encode(value())
  }
  return sample
}
