import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { withCausality } from "../../../src/node/causality.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { stub } from "../../support/stubs.ts"

it.effect("a request carries its sender's revision, and waits for the response's revision unless it is a quorum's contact", () =>
  Effect.gen(function* () {
    const awaited: Array<number> = []
    const exchange = withCausality(
      stub({ ask: (_node: string, _method: number, body: unknown) => Effect.succeed([9, body]) }),
      stub({ known: () => 5, reached: (revision: number) => Effect.sync(() => awaited.push(revision)) })
    )
    expect([yield* exchange.ask("b", Method.contact.number, "body", 1), awaited]).toEqual([[5, "body"], []])
    expect([yield* exchange.ask("b", Method.locate.number, "body", 1), awaited]).toEqual([[5, "body"], [9]])
  }))
