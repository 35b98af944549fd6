import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { dropExpiredResponses } from "../../../../src/durable/store/expiredResponses.ts"
import { stub } from "../../../support/stubs.ts"

it.effect("a task is done if its row is gone, and stays queued if the process or its type is on another node", () =>
  Effect.gen(function* () {
    const isDone = (node: string, row?: object) =>
      dropExpiredResponses(
        stub({
          parts: {
            node: { id: "self" },
            directory: { ref: () => ({ node }) },
            processes: { hosted: () => undefined }
          }
        }),
        stub({ read: () => Effect.succeed(row) }),
        { sworm: "s", name: "p" }
      )
    expect([yield* isDone("self"), yield* isDone("self", { type: "" })]).toEqual([true, true])
    expect([yield* isDone("other"), yield* isDone("self", { type: "Unhosted" })]).toEqual([false, false])
  }))
