/** Hashes the history of a simulation. Two runs with equal hashes have delivered the same frames at the same times. */
import { hash32, mix32 } from "../../protocol/rules/hash.ts"
import type { Delivery } from "../../VirtualNetwork.ts"

const MAX_LINES = 400

/** Records the hash and the latest lines of a simulation's history. */
export class Trace {
  #hash = 0
  /** The latest lines of the history, for investigating a failure. */
  readonly #lines: Array<string> = []
  /** Whether to record a line for each frame too, and to retain all lines. */
  isVerbose = false

  get hash(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, "0")
  }

  get lines(): ReadonlyArray<string> {
    return this.#lines
  }

  note(atMs: number, text: string): void {
    this.#mix(atMs)
    this.#hash = mix32(this.#hash ^ hash32(text))
    this.#append(`${atMs.toFixed(1)} ${text}`)
  }

  /** Records a line without hashing it, for example because its text differs between runtimes. */
  remark(atMs: number, text: string): void {
    this.#append(`${atMs.toFixed(1)} ${text}`)
  }

  delivered(atMs: number, { body, channel, from, to }: Delivery): void {
    this.#mix(atMs)
    let sum = hash32(from, hash32(to, channel))
    for (let i = 0; i < body.length; i++) sum = Math.imul(sum ^ body[i]!, 0x01000193)
    this.#hash = mix32(this.#hash ^ sum)
    if (this.isVerbose) this.#append(`${atMs.toFixed(1)} ${from}>${to} ${channel} ${body.length} bytes`)
  }

  #mix(atMs: number): void {
    this.#hash = mix32(this.#hash ^ Math.floor(atMs * 1000))
  }

  #append(line: string): void {
    this.#lines.push(line)
    if (!this.isVerbose && this.#lines.length > MAX_LINES) this.#lines.shift()
  }
}
