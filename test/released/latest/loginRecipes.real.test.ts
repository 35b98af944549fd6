// After a deploy, a browser has tabs with the recipes for logins of several releases, which share one channel.
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { importListing } from "../../recipes/listings.ts"
import { importWithRelease, latest, read, type Release } from "../version.ts"

/** All tabs share the cookie. A tab's socket keeps the cookie with which it was opened, until the tab reconnects. */
interface Tab {
  socketUser: string
  readonly changeUser: (user: string) => unknown
}

type WatchLogin = (user: string, onChange: () => void) => (user: string) => void

let cookie = ""

const recipeOf = (release: Release): string =>
  read(release).snippets.find(({ code }) => code.includes('new BroadcastChannel("login")'))!.code

const tabWith = (watchLogin: WatchLogin): Tab => {
  const setUser = watchLogin(cookie, () => tab.socketUser = cookie)
  const tab: Tab = { socketUser: cookie, changeUser: (user) => setUser(cookie = user) }
  return tab
}

const openTab = {
  /** This recipe has no function `watchLogin`, and calls `Remote.reconnect` itself. */
  "3fa003e5": async (): Promise<Tab> => {
    const reconnect = () => tab.socketUser = cookie
    vi.stubGlobal("Remote", { client: () => {}, reconnect }).stubGlobal("WalletApi", {})
    vi.stubGlobal("fetch", () => Promise.resolve(new Response()))
    const files = { "login.ts": recipeOf("3fa003e5").replaceAll(/^import .*/gm, "") }
    const { logOut } = await importWithRelease<{ logOut: () => Promise<void> }>("3fa003e5", "login.ts", files)
    const tab: Tab = { socketUser: cookie, changeUser: (user) => (cookie = user, logOut()) }
    return tab
  },
  "57b42866": async (): Promise<Tab> => {
    const files = { "tabs.ts": recipeOf("57b42866") }
    return tabWith((await importWithRelease<{ watchLogin: WatchLogin }>(latest, "tabs.ts", files)).watchLogin)
  }
}

describe.for(["3fa003e5", "57b42866"] as const)("[U1] beside a tab with the recipe of %s", (release) => {
  it("both tabs follow each login and logout in the other one", async () => {
    const channels: Array<BroadcastChannel> = []
    vi.stubGlobal(
      "BroadcastChannel",
      class extends BroadcastChannel {
        constructor(name: string) {
          super(name)
          channels.push(this)
        }
      }
    )
    onTestFinished(() => {
      for (const channel of channels) channel.close()
      vi.unstubAllGlobals()
    })
    const newTab = tabWith((await importListing("logins", "const watchLogin")).watchLogin)
    const oldTab = await openTab[release]()
    for (
      const [tab, user] of [[oldTab, "ada"], [oldTab, ""], [oldTab, "ben"], [newTab, ""], [oldTab, "ada"]] as const
    ) {
      await tab.changeUser(user)
      await vi.waitFor(() => expect([oldTab.socketUser, newTab.socketUser]).toEqual([user, user]), { timeout: 20_000 })
    }
  }, 60_000)
})
