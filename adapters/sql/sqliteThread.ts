import { concatBytes } from "../../src/protocol/wire/concatBytes.ts"
import type { Statement } from "./database.ts"
import { SQLITE_BUSY } from "./errors.ts"

/** How long a SQLite transaction waits while another program has locked the file. */
const LOCKED_MS_MAX = 5_000

/**
 * Statements in the form that is sent to the thread. All byte parameters share one buffer, because cloning a separate
 * array for each would take longer than storing it.
 */
export interface PackedStatements {
  /** A parameter `true` is a placeholder for the next slice of `bytes`, whose size is the next entry of `lengths`. */
  readonly statements: ReadonlyArray<
    Omit<Statement, "params"> & { readonly params: ReadonlyArray<string | number | null | true> }
  >
  /**
   * The length of each byte parameter, as 32-bit integers. `lengths` and `bytes` are `ArrayBuffer`s rather than typed
   * arrays, because Deno searches each element of a typed array for message ports when a thread receives it, which
   * takes longer than storing the element.
   */
  readonly lengths: ArrayBufferLike
  readonly bytes: ArrayBufferLike
}

export const packStatements = (input: ReadonlyArray<Statement>): PackedStatements => {
  const parts: Array<Uint8Array> = []
  const statements = input.map(({ params, sql, times }) => ({
    sql,
    times,
    params: params.map((param) => param instanceof Uint8Array ? parts.push(param) > 0 as true : param)
  }))
  const lengths = new Uint32Array(parts.map(({ length }) => length))
  return { statements, lengths: lengths.buffer, bytes: concatBytes(parts).buffer }
}

/**
 * The source of the worker thread that accesses a SQLite file. It is a string, because bundlers would leave out a
 * separate file. The runtimes' SQLite modules are synchronous, so in the main thread each disk flush would block
 * everything, including heartbeats.
 *
 * A request is `{ id, open | read | write | lockForNode | close }`, and a response is `{ id, value }` or
 * `{ id, error: { code, message } }`.
 */
export const program = `
import("node:worker_threads").then(({ parentPort }) => {
  const isBun = "Bun" in globalThis
  const prepared = new Map()
  let Connection
  let database
  let lockConnection
  let wasFlushed

  // On Deno, the errors of "exec" have no code.
  const codeOf = (error) => error.errcode ?? error.errno ??
    (error.message === "database is locked" ? ${SQLITE_BUSY} : undefined)
  const isBusy = (error) => (codeOf(error) & 0xff) === ${SQLITE_BUSY}

  // SQLite's own busy handler sleeps longer after each attempt, so a busy program would starve the others.
  const sleepCell = new Int32Array(new SharedArrayBuffer(4))
  const retryWhileBusy = (work, limitMs = ${LOCKED_MS_MAX}) => {
    const until = Date.now() + limitMs
    while (true) {
      try {
        return work()
      } catch (error) {
        if (!isBusy(error) || Date.now() > until) throw error
        Atomics.wait(sleepCell, 0, 0, 1 + 3 * Math.random())
      }
    }
  }

  const unpacked = ({ statements, ...buffers }) => {
    const [lengths, bytes] = [new Uint32Array(buffers.lengths), new Uint8Array(buffers.bytes)]
    let [part, at] = [0, 0]
    const next = (length) => bytes.subarray(at, at += length)
    const valueOf = (param) => param === true ? next(lengths[part++]) : param
    return statements.map(({ sql, times, params }) => ({ sql, times, params: params.map(valueOf) }))
  }

  const repeat = (statement, params, times) => {
    const width = params.length / times
    const unchanged = []
    for (let at = 0; at < times; at++) {
      if (Number(statement.run(...params.slice(at * width, (at + 1) * width)).changes) === 0) unchanged.push({ at })
    }
    return unchanged
  }

  // Deno's errors have a code only for prepared statements.
  const run = ({ sql, params, times }) => {
    if (!prepared.has(sql)) prepared.set(sql, database.prepare(sql))
    const statement = prepared.get(sql)
    return times === undefined ? statement.all(...params) : repeat(statement, params, times)
  }

  const operations = {
    open: async ({ file, setup }) => {
      const module = await import(isBun ? "bun:sqlite" : "node:sqlite")
      Connection = isBun ? module.Database : module.DatabaseSync
      database = new Connection(file)
      for (const sql of setup) retryWhileBusy(() => run({ sql, params: [] }))
    },
    read: (packed) => retryWhileBusy(() => run(unpacked(packed)[0])),
    write: ({ isFlushed, ...packed }) => {
      // FULL flushes each transaction, and NORMAL defers the flush. A prepared PRAGMA would work only once.
      if (isFlushed !== wasFlushed) database.exec("PRAGMA synchronous = " + (isFlushed ? "FULL" : "NORMAL"))
      wasFlushed = isFlushed
      retryWhileBusy(() => run({ sql: "BEGIN IMMEDIATE", params: [] }))
      try {
        const rows = unpacked(packed).map(run)
        run({ sql: "COMMIT", params: [] })
        return rows
      } catch (error) {
        // Some errors have ended the transaction already.
        try { database.exec("ROLLBACK") } catch {}
        throw error
      }
    },
    // A standalone node holds the exclusive lock, and the nodes of a cluster hold read locks.
    lockForNode: ({ lockFile, isStandalone }) => {
      lockConnection ??= new Connection(lockFile)
      lockConnection.exec("PRAGMA busy_timeout = 0")
      try {
        // Without this setting, the exclusive lock would create a journal file.
        lockConnection.exec("PRAGMA journal_mode = MEMORY")
        lockConnection.exec(isStandalone ? "BEGIN EXCLUSIVE" : "BEGIN; SELECT 1 FROM sqlite_master")
        return true
      } catch (error) {
        if (!isBusy(error)) throw error
        try { lockConnection.exec("ROLLBACK") } catch {}
        return false
      }
    },
    close: () => {
      lockConnection?.close()
      for (const statement of prepared.values()) statement.finalize?.()
      database?.close()
    }
  }

  parentPort.on("message", async ({ id, ...request }) => {
    const [[name, input]] = Object.entries(request)
    try {
      parentPort.postMessage({ id, value: await operations[name](input) })
    } catch (error) {
      parentPort.postMessage({ id, error: { code: codeOf(error), message: error.message } })
    }
  })
})`
