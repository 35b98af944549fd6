/** A program that starts a node on a database, and stops it again: `starter.ts DATABASE`. */
import { Effect, Layer } from "effect"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"

await Effect.runPromise(Effect.scoped(Layer.build(Setup.layer({ database: process.argv[2]! }))))
