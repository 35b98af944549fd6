/** Creates nearly valid input from valid input, by a seed. */
import { Exit } from "effect"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { BadFrame } from "../../src/protocol/wire/wire.ts"
import type { Decoder } from "./table.ts"

const odd: ReadonlyArray<unknown> = [
  null,
  true,
  false,
  0,
  -1,
  1.5,
  Number.NaN,
  Infinity,
  2 ** 53,
  Number.MAX_SAFE_INTEGER,
  "",
  "a\nb",
  "\u0000",
  "\u001b[2J",
  "../..",
  "__proto__",
  "5/",
  "\ud83d",
  "1e999",
  [],
  [[]],
  {},
  { length: -1 },
  new Uint8Array(0),
  new Uint8Array(3)
]

type Random = () => number

const pick = <A>(items: ReadonlyArray<A>, random: Random): A => items[Math.floor(random() * items.length)]!

/** A copy of a value in which a few things are others, missing, or there twice. */
const spoilValue = (value: unknown, rate: number, random: Random): unknown => {
  if (random() < rate) return pick(odd, random)
  if (value instanceof Uint8Array || value === null || typeof value !== "object") return value
  if (!Array.isArray(value)) {
    return Object.fromEntries(
      Object.entries(value).flatMap(([key, field]) => random() < rate ? [] : [[key, spoilValue(field, rate, random)]])
    )
  }
  const items = value.flatMap((item: unknown) => {
    const copy = spoilValue(item, rate, random)
    return random() < rate ? random() < 0.5 ? [] : [copy, copy] : [copy]
  })
  return random() < rate ? items.toReversed() : items
}

const spoilBytes = (bytes: Uint8Array, random: Random): Uint8Array => {
  const copy = Uint8Array.from(bytes)
  for (let times = random() * 4; times > 0; times--) {
    copy[Math.floor(random() * copy.length)] = Math.floor(random() * 256)
  }
  return random() < 0.2 ? copy.subarray(0, Math.floor(random() * copy.length)) : copy
}

const marks = ["", "\n", "\r\n", "\u0000", "\ufeff", "#", ",", " ", '"', "{", "]", ":", "99999", "[::", "é", "\\u"]

const spoilText = (text: string, random: Random): string => {
  const at = Math.floor(random() * text.length)
  const cut = random() < 0.3 ? text.length : at + Math.floor(random() * 6)
  return text.slice(0, at) + pick(marks, random) + text.slice(cut)
}

const input = ({ of, right }: Decoder, random: Random): unknown => {
  const rate = random() ** 2 * 0.3
  const example = pick(right, random)
  if (of === "bytes") return spoilBytes(example as Uint8Array, random)
  if (of === "text") return spoilText(example as string, random)
  const value = spoilValue(example, rate, random)
  if (of === "frame") return value
  const text = JSON.stringify(value) ?? ""
  return random() < 0.3 ? spoilText(text, random) : text
}

/** Whether the decoder accepts the input. Throws if the decoder fails in an unexpected way, with the input. */
const isTaken = ({ of, read }: Decoder, given: unknown): boolean => {
  try {
    const result = read(given as never)
    return result !== undefined && typeof result !== "string" && !(Exit.isExit(result) && Exit.isFailure(result))
  } catch (error) {
    if (of === "frame" && error instanceof BadFrame) return false
    throw new Error(`It throws at ${of === "frame" ? JSON.stringify(given) : String(given)}`, { cause: error })
  }
}

/** Runs a decoder on this many inputs; returns how many it accepted and refused. */
export const tryOut = (
  decoder: Decoder,
  times: number,
  seed: number
): { readonly taken: number; readonly refused: number } => {
  const random = seededRandom(seed)
  let taken = 0
  for (const example of decoder.right) {
    if (!isTaken(decoder, decoder.of === "json" ? JSON.stringify(example) : example)) {
      throw new Error(`It refuses what is right: ${JSON.stringify(example)}`)
    }
  }
  for (let time = 0; time < times; time++) {
    const given = input(decoder, random)
    const before = decoder.of === "frame" ? msgpack.encode(given) : undefined
    if (isTaken(decoder, given)) taken++
    // decoders must not change their input: the message may be forwarded
    if (before !== undefined && time % 16 === 0 && !Buffer.from(before).equals(msgpack.encode(given))) {
      throw new Error(`It changes what it reads: ${JSON.stringify(given)}`)
    }
  }
  return { taken, refused: times - taken }
}
