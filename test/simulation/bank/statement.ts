/** The statement of an account: a collection with the entries of its state, which must agree with that in each turn. */
import { Effect, Option, Ref, Schema } from "effect"
import { Collection, type Process } from "@sworm/sworm"
import type { Books } from "./entries.ts"

type Owner = Collection.CollectionOwner<Books>

/** The whole statement is written anew after so many entries. */
const REWRITE_EVERY = 7

export const statementOf = (type: Process.Any) => {
  const statement = Collection.of(type, "statement", Schema.String, {
    keys: "integer"
  }) as unknown as Collection.Collection<Books, number, string>
  let unknownKey = 1_000_000

  /** Records the last entry of the state. It also moves a bookmark behind it, so that entries are removed. */
  const record = Effect.fnUntraced(function* (self: Owner) {
    const books = yield* Ref.get(self.state)
    const isRewrite = books.length % REWRITE_EVERY === 0
    yield* isRewrite ? statement.clear(self) : statement.remove(self, 1 - books.length)
    for (const [at, entry] of books.entries()) {
      if (isRewrite || at === books.length - 1) yield* statement.set(self, at, entry)
    }
    yield* statement.set(self, -books.length, "bookmark")
  })

  const compare = Effect.fnUntraced(function* (self: Owner, mismatches: Array<string>) {
    const before = yield* Ref.get(self.state)
    const { entries } = yield* statement.list(self, { limit: 1000 })
    // a stream may add to both during the read, so the statement must agree with the state at some moment of that
    const added = (yield* Ref.get(self.state)).slice(before.length, Math.max(0, entries.length - 1))
    const books = [...before, ...added]
    const [found, expected] = [
      entries.map(({ value }) => value).join(""),
      books.length === 0 ? "" : `bookmark${books.join("")}`
    ]
    if (found !== expected) mismatches.push(`statement: that of ${self.name} is ${found}, and not ${expected}`)
    if (before.length < 2) return
    // the process may remember these: the last entry, and the bookmark that was removed for it
    const recent = (yield* statement.getAll(self, [before.length - 1, 1 - before.length])).flatMap(Option.toArray).join(
      ""
    )
    if (recent !== before.at(-1)) mismatches.push(`statement: ${self.name} remembers ${recent}, not ${before.at(-1)}`)
  })

  /** Reads outside a turn, with a fallback. It reads several times, and mostly also a key that no cache has, so that it meets faults. */
  const look = Effect.fnUntraced(function* (self: Owner, mismatches: Array<string>) {
    const keys = [...(yield* Ref.get(self.state)).keys()].slice(0, 999)
    for (const pauseMs of [50, 150, 300, 0]) {
      const asked = pauseMs === 0 ? keys : [...keys, ++unknownKey]
      const found = (yield* Effect.orElseSucceed(statement.getAll(self, asked), () => [])).filter(Option.isSome)
      if (found.length < keys.length) {
        mismatches.push(`statement: a reader of ${self.name} has found ${found.length} of ${keys.length} entries`)
      }
      yield* Effect.sleep(pauseMs)
    }
  })

  return { record, compare, look }
}
