/**
 * Parses the values of environment variables. Each reader gets a trimmed string, and returns `undefined` if the string
 * is invalid.
 */
import { Duration, Option } from "effect"
import { ADDRESS_FORM, flagOf } from "../../src/util/environment.ts"

export interface ValueReader<A> {
  /** Describes the valid values, for the error message. */
  readonly expected: string
  readonly read: (text: string) => A | undefined
}

export const flag: ValueReader<boolean> = { expected: "true or false", read: flagOf }

const TIME_UNITS: ReadonlyArray<readonly [RegExp, number]> = [
  [/^(ms|msecs?|millis?|milliseconds?)$/, 1],
  [/^(s|secs?|seconds?)$/, 1000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hrs?|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000]
]
const TIME_PART = /(\d+(?:\.\d+)?)\s*([a-z]+)\s*/gi

const timePartToMs = ([, amount, unit]: RegExpMatchArray): number =>
  Number(amount) * (TIME_UNITS.find(([names]) => names.test(unit!.toLowerCase()))?.[1] ?? NaN)

/**
 * Parses a duration. A number without a unit is invalid, since it means seconds in Kubernetes, and milliseconds in
 * JavaScript.
 */
export const duration: ValueReader<Duration.Duration> = {
  expected: 'a time with its unit, like "30s", "1m30s" or "500 millis"',
  read: (text) => {
    const ms = Array.from(text.matchAll(TIME_PART), timePartToMs).reduce((sum, part) => sum + part, 0)
    const isValid = text.replace(TIME_PART, "") === "" && !Number.isNaN(ms)
    return isValid ? Duration.millis(ms) : Option.getOrUndefined(Duration.fromInput(text as Duration.Input))
  }
}

export const bytes: ValueReader<number> = {
  expected: 'a number of bytes, or a size like "512Mi" or "2GB"',
  read: (text) => {
    const [, amount, prefix = " ", binary] =
      /^(\d+(?:\.\d+)?(?:e\+?\d+)?)\s*(?:([kmgt])(i)?)?b?$/.exec(text.toLowerCase()) ?? []
    return amount === undefined ? undefined : Number(amount) * (binary ? 1024 : 1000) ** " kmgt".indexOf(prefix)
  }
}

export const nodeCount: ValueReader<number | "existing"> = {
  expected: 'a number of nodes, or "existing"',
  read: (text) => /^\d+$/.test(text) ? Number(text) : /^existing$/i.test(text) ? "existing" : undefined
}

export const itemsOf = (text: string): ReadonlyArray<string> => text.split(/[\s,;]+/).filter((item) => item !== "")

export const list: ValueReader<ReadonlyArray<string>> = { expected: "a list with commas", read: itemsOf }

export const word: ValueReader<string> = { expected: "a text", read: (text) => text }

export const address: ValueReader<string> = {
  expected: ADDRESS_FORM,
  read: (text) => flagOf(text) === undefined ? text : undefined
}

export const labels: ValueReader<Readonly<Record<string, string>>> = {
  expected: 'labels like "zone=a,disk=ssd"',
  read: (text) => {
    const pairs = itemsOf(text.replace(/\s*=\s*/g, "=")).map((pair) => pair.split("="))
    return pairs.every((pair) => pair.length === 2 && pair[0] !== "") ? Object.fromEntries(pairs) : undefined
  }
}
