import { expect, it, vi } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { iterableOf, makeRunAsPromise } from "../../../adapters/remote/promiseRunner.ts"

const runnerThat = (isOpen: boolean) =>
  makeRunAsPromise({
    isOpen: () => isOpen,
    run: (effect, signal) => Effect.runPromiseExit(effect, { signal }),
    closed: (_, mayHaveRun) => ({ mayHaveRun })
  })
const run = runnerThat(true)

it("A result has typed errors, but rejects with a defect", async () => {
  expect(await run("a", Effect.fail("typed")).result()).toEqual({ ok: false, error: "typed" })
  await expect(run("a", Effect.die("bug")).result()).rejects.toBe("bug")
})

it.each([true, false])(
  "An interrupted call may have run only if its runner was open: %s",
  (isOpen) => expect(runnerThat(isOpen)("a", Effect.interrupt)).rejects.toEqual({ mayHaveRun: isOpen, isClosed: true })
)

it("An abort rejects running calls with its reason, and later calls don't begin", async () => {
  const [controller, begin] = [new AbortController(), vi.fn()]
  const running = run("a", Effect.never, controller)
  controller.abort("reason")
  await expect(running).rejects.toBe("reason")
  await expect(run("a", Effect.sync(begin), controller)).rejects.toBe("reason")
  expect(begin).not.toHaveBeenCalled()
})

it.each(["return", "abort"])("A loop's %s ends its stream, even within a chunk", async (way) => {
  const [controller, onEnd] = [new AbortController(), vi.fn()]
  const iterator = iterableOf(run, "a", Stream.ensuring(Stream.make(1, 2), Effect.sync(onEnd)), controller)
    [Symbol.asyncIterator]()
  await iterator.next()
  if (way === "return") await iterator.return!()
  else controller.abort("reason")
  expect(onEnd).toHaveBeenCalledOnce()
  if (way === "abort") await expect(iterator.next()).rejects.toBe("reason")
})
