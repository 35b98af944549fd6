// A socket's cookie counts only if its client knows the user, and all tabs of a site follow that user.
import { assert, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { PageLogin, type TabChannel } from "../../../../adapters/remote/pageLogin.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { outcomeOf, serveSite, untilAll } from "./site.ts"

/** Returns a function that opens another tab of one browser, and returns its login. */
const makeBrowser = (): () => PageLogin => {
  const channels: Array<TabChannel> = []
  return () => {
    const channel: TabChannel = {
      onmessage: null,
      postMessage: (data) => channels.forEach((other) => other === channel || other.onmessage!({ data }))
    }
    channels.push(channel)
    return new PageLogin(channel)
  }
}

itVirtual(
  "allow sees a socket's cookie only if the client has a user, and the log names that option",
  () =>
    Effect.gen(function* () {
      const { Api, connect, logs, rules, wire } = yield* serveSite("websocket")
      wire.ambientHeaders = { cookie: "user=ada" }
      const cookies: Array<string | undefined> = []
      rules.allow = ({ headers }) => Effect.sync(() => (cookies.push(headers["cookie"]), false))
      const call = (user?: string) => Effect.flatMap(connect(Api, { user }), (client) => outcomeOf(client("r").Who()))
      yield* call("ada")
      assert.notInclude(logs.join(), "option user")
      yield* call()
      assert.deepStrictEqual(cookies, ["user=ada", undefined])
      assert.include(logs.join(), "give Remote.client the option user")
    })
)

itVirtual("every client with a user acts as the user who has logged in, in any tab", () =>
  Effect.gen(function* () {
    const { open, setCookie } = yield* serveSite("websocket")
    const openTab = makeBrowser()
    const tabs = [openTab(), openTab()] as const
    setCookie("ada")
    const pages = yield* Effect.forEach(tabs, (tab) => open({ user: "ada" }, { pageLogin: () => tab }))
    const users = Effect.forEach(pages, ({ room }) => Effect.suspend(() => outcomeOf(room.call.Who())))
    yield* untilAll(pages.flatMap(({ stores }) => stores), "live")
    assert.deepStrictEqual(yield* users, ["ada", "ada"])
    setCookie("ben")
    tabs[1].set("ben")
    assert.deepStrictEqual(yield* users, ["ben", "ben"])
  }))

it("a tab reconnects at each login, and when a page loads with another user", () => {
  const openTab = makeBrowser()
  const [tab, other, onChange] = [openTab(), openTab(), vi.fn()]
  const changesBy = (action: () => unknown): number => (onChange.mockClear(), action(), onChange.mock.calls.length)
  const unfollow = tab.follow("ada", onChange)
  const actions = [() => other.follow("ada", () => {}), () => other.set("ada"), () => openTab().set("ben")]
  assert.deepStrictEqual(actions.map(changesBy), [0, 1, 1])
  // The data of this page is still Ada's, so a binding must not upload it as Ben.
  assert.strictEqual(tab.statedUser, "ada")
  unfollow()
  assert.strictEqual(changesBy(() => other.set("")), 0)
})

it("a client with an outdated user doesn't make the tabs miss that user's next login", () => {
  const openTab = makeBrowser()
  const [tab, onChange] = [openTab(), vi.fn()]
  tab.set("ada")
  tab.set("ben")
  tab.follow("ada", onChange)
  openTab().set("ada")
  assert.deepStrictEqual([onChange.mock.calls.length, tab.statedUser], [1, "ben"])
})

itVirtual("a user that is not a string is rejected", () =>
  Effect.gen(function* () {
    const { Api, connect } = yield* serveSite("websocket")
    assert.include(String(yield* Effect.exit(connect(Api, { user: null as never }))), "Invalid user")
  }))
