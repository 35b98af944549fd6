// A reentrant call can run `self.stop` and respond while the outer handler, which delays the end, still waits.
import { expect, it } from "@effect/vitest"
import { Effect, Ref } from "effect"
import { type Code, NAME, openDiaries } from "./diaries.ts"

const OTHER = "other@a"

/** Stops the first process, and then calls it through `ensure`. The outcome of that call becomes the caller's state. */
const stopThenNote: Code = (self, { client, Diary, sworm }) =>
  client.Inner().pipe(
    Effect.andThen(sworm.ensure(Diary, NAME, {}).Note({ word: "late" })),
    Effect.match({ onFailure: (error) => "reason" in error ? error.reason : error._tag, onSuccess: () => "handled" }),
    Effect.flatMap((outcome) => Ref.set(self.state, [outcome]))
  )

const open = (first: Code, other: Code) =>
  openDiaries({
    names: [NAME, OTHER],
    inner: (self) => self.stop,
    work: (self, tools) => (self.name === NAME ? first : other)(self, tools)
  })

it("a stopped process rejects the reentrant calls that its current message has not caused", async () => {
  const { ask, begin, outcome } = await open(
    (_, { Diary, sworm }) => sworm.client(Diary, OTHER).Get(),
    (self, tools) => Effect.delay(stopThenNote(self, tools), 1000)
  )
  const other = begin(({ Diary, sworm }) => sworm.client(Diary, OTHER).Work())
  expect(await ask(({ client }) => client.Work())).toBe("")
  expect(await outcome(other)).toBe("Reentrant")
  expect(await ask(({ client }) => client.Get())).toBe("NotRegistered")
})

it("a stopped process handles the reentrant calls of its current message, and then ends", async () => {
  const { ask, words } = await open((_, { Diary, sworm }) => sworm.client(Diary, OTHER).Work(), stopThenNote)
  expect(await ask(({ client }) => client.Work())).toBe("late")
  expect(await words(OTHER)).toBe("handled")
  expect(await words()).toBe("NotRegistered")
})
