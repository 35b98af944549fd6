/** A program for `sworm run`, which stores nothing. */
import { Effect, Layer } from "effect"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Sworm } from "../../../mod.ts"

const { listen, peers } = await Effect.runPromise(Setup.config)
console.log(`listen: ${listen}, peers: ${peers}.`)
const work = Effect.ensuring(Effect.andThen(Effect.log("billing begins"), Effect.never), Effect.log("billing ends"))
await Effect.runPromise(Layer.launch(Layer.provide(Sworm.singleton("billing", work), Setup.layerConfig)))
