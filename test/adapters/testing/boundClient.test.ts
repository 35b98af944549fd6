import { expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { bind } from "../../../adapters/testing/boundClient.ts"

it.effect("Each run of an effect or a stream uses the current client, and is labelled with its path", () =>
  Effect.gen(function* () {
    const clientOf = (node: string) => ({
      node,
      get: (name: string) => Effect.succeed(`${name} on ${node}`),
      all: Stream.make(node)
    })
    let current = clientOf("old")
    const labels: Array<string> = []
    const client = bind(() => current, "client", (label, effect) => (labels.push(label), effect)) as typeof current
    const [call, stream] = [client.get("a"), client.all]
    current = clientOf("new")
    expect([client.node, yield* call, yield* Stream.runCollect(stream)]).toEqual(["new", "a on new", ["new"]])
    expect(labels).toEqual(["client.get()", "client.all"])
  }))
