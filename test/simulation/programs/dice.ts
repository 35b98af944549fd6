/** The random choices of the generator, which depend only on a seed. */
import { Effect, Random } from "effect"

export class Dice {
  readonly #random: Random.Random

  constructor(seed: number | string) {
    this.#random = Effect.runSync(Random.withSeed(Random.Random, seed))
  }

  chance(share: number): boolean {
    return this.#random.nextDoubleUnsafe() < share
  }

  below(limit: number): number {
    return Math.floor(this.#random.nextDoubleUnsafe() * limit)
  }

  pick<const A>(values: ReadonlyArray<A>): A {
    return values[this.below(values.length)]!
  }
}
