// Programs rely on how a real client and a real server treat logins and rooms.
import { Effect, Latch } from "effect"
import { afterAll, assert, beforeAll, describe, it, type TestContext, vi } from "vitest"
import { WebSocket } from "ws"
import type * as Remote from "@sworm/sworm/remote"
import type * as Web from "@sworm/sworm/web"
import { client, CODES, Count, NAME, serve, ShowApi } from "./shows.ts"

/** Almost as many calls as a mailbox holds, and far more than the window of a page. */
const BURST = 990

type AnyStore = Remote.ViewStore<unknown, unknown>

const nameOf = (error: unknown): string => {
  const { _tag, reason } = error as { readonly _tag: string; readonly reason?: string }
  return reason ?? _tag
}

const statusOf = (store: AnyStore): string => {
  const { connection, error } = store.getSnapshot()
  return error === undefined ? connection : `${connection} (${nameOf(error)})`
}

const eventually = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 60_000, interval: 10 })

const become = (status: string, ...stores: ReadonlyArray<AnyStore>): Promise<void> =>
  eventually(() => stores.forEach((store) => assert.strictEqual(statusOf(store), status)))

const assertInOrder = async (calls: ReadonlyArray<Promise<number>>): Promise<void> => {
  const counts = await Promise.all(calls)
  assert.deepStrictEqual(counts, counts.map((_, index) => counts[0]! + index))
}

/** Starts a server for one test. `allow` gets the user of each request. */
const start = async (
  { onTestFinished }: TestContext,
  allow: (user: string, tag: string) => ReturnType<Web.Allow> = () => Effect.succeed(true)
) => {
  const checkedUsers: Array<string> = []
  const { close, connects, url } = await serve(({ headers: { authorization = "" }, tag }) => {
    checkedUsers.push(authorization)
    return allow(authorization, tag)
  })
  onTestFinished(close)
  const checksOf = (user: string): number => checkedUsers.filter((checked) => checked === user).length
  const connect = (options: Partial<Remote.PromiseClientOptions>) => {
    const shows = client(ShowApi, { url, webSocket: (url) => new WebSocket(url) as never, ...options })
    onTestFinished(shows.close)
    return shows
  }
  const open = (user: string, code: number = CODES.right, options: Partial<Remote.PromiseClientOptions> = {}) => {
    const shows = connect({ headers: { authorization: user }, ...options })
    const [view, room] = [shows.view(Count, NAME), shows.join(NAME, { code })] as const
    const statuses = new Set<string>()
    for (const store of [view, room]) store.subscribe(() => statuses.add(statusOf(store)))
    const counts = () => [view.getSnapshot().value, room.getSnapshot().value?.state]
    return { counts, room, show: shows(NAME), statuses, stores: [view, room] }
  }
  /** Makes a change, and waits until another user has seen it and has passed rechecks, which outlast a first retry. */
  const changeAndWitness = async (): Promise<void> => {
    const { counts, show } = open("witness")
    const count = await show.Add()
    await eventually(() => {
      assert.deepStrictEqual(counts(), [count, count])
      assert.isAbove(checksOf("witness"), 8)
    })
  }
  return { changeAndWitness, checksOf, connect, connects, open }
}

const throwingFor = (users: ReadonlySet<string>) => (user: string): Effect.Effect<boolean> => {
  if (users.has(user)) throw new Error("invalid token")
  return Effect.succeed(true)
}

describe.concurrent("a client", () => {
  it("gets NotAllowed for new stores and for calls if `allow` throws", async (context) => {
    const { counts, show, stores } = (await start(context, throwingFor(new Set(["forged"])))).open("forged")
    await become("ended (NotAllowed)", ...stores)
    assert.strictEqual(await show.User().catch(nameOf), "NotAllowed")
    assert.deepStrictEqual(counts(), [undefined, undefined])
  })

  it("gets no further change once `allow` throws, and its live stores end", async (context) => {
    const expired = new Set<string>()
    const { changeAndWitness, open } = await start(context, throwingFor(expired))
    const { counts, stores } = open("ada", CODES.right, { connectTimeout: "1 second" })
    await become("live", ...stores)
    expired.add("ada")
    await eventually(() => stores.forEach((store) => assert.include(statusOf(store), "NotAllowed")))
    await changeAndWitness()
    await become("ended (NotAllowed)", ...stores)
    assert.deepStrictEqual(counts(), [0, 0])
  })

  it("ends its stores and stops asking once `allow` returns false", async (context) => {
    const banned = new Set<string>()
    const { changeAndWitness, checksOf, open } = await start(context, (user) => Effect.succeed(!banned.has(user)))
    const { counts, stores } = open("ben")
    await become("live", ...stores)
    banned.add("ben")
    await become("ended (NotAllowed)", ...stores)
    const checks = checksOf("ben")
    await changeAndWitness()
    assert.deepStrictEqual([checksOf("ben"), counts()], [checks, [0, 0]])
  })

  it("runs each waiting call as the user who was set when the call was made", async (context) => {
    const { connect } = await start(context, throwingFor(new Set(["forged"])))
    let [user, handshakes] = ["", 0]
    // The first two handshakes fail, so the calls wait for a socket.
    const webSocket = (url: string): never => new WebSocket(++handshakes > 2 ? url : `${url}-missing`) as never
    for (const protocol of ["websocket", "http"] as const) {
      const shows = connect({ protocol, webSocket, headers: () => ({ authorization: user }) })
      const calls = ["cy", "forged", "di"].map((name) => {
        user = name
        return shows(NAME).User().catch(nameOf)
      })
      assert.deepStrictEqual(await Promise.all(calls), ["cy", "NotAllowed", "di"])
    }
  })

  it("doesn't run a connect hook again after the hook has died", async (context) => {
    const { changeAndWitness, connects, open } = await start(context)
    await become("ended (Crashed)", open("ada", CODES.crashing).room)
    await changeAndWitness()
    assert.deepStrictEqual(connects, [CODES.crashing, CODES.right])
  })
})

describe("in a browser", () => {
  beforeAll(() => void vi.stubGlobal("document", {}))
  afterAll(() => void vi.unstubAllGlobals())

  describe("a page", () => {
    it("has a wrong access code checked once, and may then call as a spectator", async (context) => {
      const { connect, connects } = await start(context)
      const shows = connect({ headers: { authorization: "ada" } })
      const [room, rejected] = [shows.join(NAME, { code: CODES.right }), shows.join(NAME, { code: CODES.wrong })]
      // The second store uses a socket that is already open, whose cookies a denial would put in doubt.
      for (const [store, status] of [[room, "live"], [rejected, "ended (WrongCode)"]] as const) {
        store.subscribe(() => {})
        await become(status, store)
      }
      const roles = await Promise.all([shows(NAME), rejected.call, room.call].map((caller) => caller.Role()))
      assert.deepStrictEqual(roles, ["spectator", "spectator", "player"])
      assert.deepStrictEqual(connects, [CODES.right, CODES.wrong])
    })

    it("has a burst of plain calls and a burst of a room's calls run in order", async (context) => {
      const { room, show } = (await start(context)).open("ada")
      for (const caller of [show, room.call]) await assertInOrder(Array.from({ length: BURST }, () => caller.Add()))
    })

    it("keeps the order of its calls across a retry of its room", async (context) => {
      const firstCheck = Latch.makeUnsafe()
      let adds = 0
      const { checksOf, open } = await start(
        context,
        (_, tag) => tag === "Add" && ++adds === 1 ? Effect.as(firstCheck.await, true) : Effect.succeed(true)
      )
      const { room, show, stores } = open("ada")
      await become("live", ...stores)
      const first = show.Add()
      await eventually(() => assert.strictEqual(adds, 1))
      room.retry()
      const later = Array.from({ length: 50 }, () => show.Add())
      // The later calls have the chance to overtake while another page connects and is rechecked.
      open("witness")
      await eventually(() => assert.isAbove(checksOf("witness"), 2))
      firstCheck.openUnsafe()
      await assertInOrder([first, ...later])
    })

    it("follows a view and a room over HTTP without showing an error", async (context) => {
      const { counts, room, statuses } = (await start(context)).open("ada", CODES.right, { protocol: "http" })
      await room.call.Add()
      await eventually(() => assert.deepStrictEqual(counts(), [1, 1]))
      assert.deepStrictEqual([...statuses], ["connecting", "live"])
    })
  })
})
