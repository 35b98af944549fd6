/** A program on `Memory.layer`. It has a file of its own, because some packages need a permission when they load. */
import { Effect, Layer } from "effect"
import { Memory } from "@sworm/sworm"
import { countingOf } from "./counting.ts"

const { count, Live } = countingOf(false)
await Effect.runPromise(Effect.provide(count, Layer.provide(Live, Memory.layer)))
