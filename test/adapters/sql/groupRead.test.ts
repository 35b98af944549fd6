import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { GroupRead, OMITTED } from "../../../adapters/sql/GroupRead.ts"
import { noResponse, storeError } from "../../../adapters/sql/errors.ts"
import { times } from "../../support/stubs.ts"

/** Reads the rows 0 to `count - 1` concurrently, and returns their results and the size of each statement. */
const readAll = (count: number, read: ConstructorParameters<typeof GroupRead<number, number>>[0]) =>
  Effect.gen(function* () {
    const sizes: Array<number> = []
    const reader = new GroupRead<number, number>(
      (rows) => {
        sizes.push(rows.length)
        return read(rows)
      },
      () => 1,
      () => 0
    )
    const reads = times(count, (row) => Effect.orElseSucceed(reader.get(row), () => "failed"))
    return { results: yield* Effect.all(reads, { concurrency: "unbounded" }), sizes }
  })

it.effect("a damaged row fails only its own read, whereas a lost connection fails the batch", () =>
  Effect.gen(function* () {
    const readWith = (code: string) =>
      readAll(
        2,
        (rows) => rows.includes(0) ? Effect.fail(storeError("read", { code, message: "" })) : Effect.succeed(rows)
      )
    expect(yield* readWith("XX001")).toEqual({ results: ["failed", 1], sizes: [2, 1, 1] })
    expect(yield* readWith("08006")).toEqual({ results: ["failed", "failed"], sizes: [2] })
  }))

it.effect("a statement reads at most 64 rows, and omitted rows are requested again", () =>
  Effect.gen(function* () {
    const read = readAll(130, (rows) => Effect.succeed(rows.map((row, index) => index < 60 ? row : OMITTED)))
    expect(yield* read).toEqual({ results: times(130, Number), sizes: [64, 4, 64, 4, 2] })
  }))

it.effect("after a timeout, the reads are retried once in small batches that grow again", () =>
  Effect.gen(function* () {
    const read = readAll(16, (rows) => rows.length > 8 ? Effect.fail(noResponse(1)) : Effect.succeed(rows))
    expect(yield* read).toEqual({ results: times(16, Number), sizes: [16, 2, 3, 4, 5, 2] })
    expect((yield* readAll(9, () => Effect.fail(noResponse(1)))).sizes).toEqual([9, 2, ...times(7, () => 1)])
  }))
