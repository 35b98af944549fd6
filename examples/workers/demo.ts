/** Reads the backend from the command line and labels the output, for the three examples that are ported from Elixir. */
import { Console, Layer } from "effect"
import process from "node:process"
import { TestCluster } from "@sworm/sworm/testing"

/** Returns the backend that the program's first argument names. `memory` is another word for the default, gossip. */
export const chosenBackend = (): TestCluster.BackendName => {
  const [name = "memory"] = process.argv.slice(2)
  const backend = name === "memory" ? "gossip" : TestCluster.backends.find((known) => known === name)
  if (backend !== undefined) return backend
  console.error(`There is no backend "${name}". Pass gossip, etcd or postgres.`)
  return process.exit(2)
}

/** Returns a program whose `Console.log` begins each line with the name of the node. */
export const withNodeNames =
  <A, E, R>(app: Layer.Layer<A, E, R>, print: (line: string) => void = console.log) => (node: string) => {
    const log = (...words: ReadonlyArray<unknown>) => print(`  [${node}] ${words.join(" ")}`)
    return Layer.provide(app, Layer.succeed(Console.Console)({ ...console, log }))
  }
