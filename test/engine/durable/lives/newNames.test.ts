// A call by `ensure` registers a new name on its way.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Tracer } from "effect"
import { backends, NAME, openCarts } from "./carts.ts"

describe.each(backends)("a call through `ensure` to a new name, on the %s backend,", (backend) => {
  it("is sent once, also if a trace makes it look the name up first", async () => {
    const { Cart, on, stores } = await openCarts({ backend, ids: ["a"] })
    const spans: Array<Tracer.NativeSpan> = []
    const tracer = Tracer.make({ span: (options) => spans[spans.push(new Tracer.NativeSpan(options)) - 1]! })
    const requests: Array<string> = []
    stores.observe(({ args, method }) =>
      void (JSON.stringify(args[0]).includes(NAME) && method !== "txn" && requests.push(method))
    )
    const answer = await on(
      "a",
      (all) =>
        all.ensure(Cart, NAME, { owner: "first" }).Mark().pipe(Effect.withSpan("request"), Effect.withTracer(tracer))
    )
    assert.strictEqual(answer, "ok")
    const calls = spans.filter(({ kind, name }) => kind === "client" && name.includes("Mark"))
    assert.deepStrictEqual(calls.map(({ attributes }) => attributes.get("sworm.outcome")), [undefined])
    assert.deepStrictEqual(requests, ["acquire", "acquire", "commit", "commit"])
  })

  it("fails with the registration's error if the process can't be registered", async () => {
    const { Cart, on } = await openCarts({ backend, ids: ["a"] })
    assert.strictEqual(await on("a", (all) => all.ensure(Cart, NAME, { owner: 1 as never }).Mark()), "InvalidInput")
  })
})
