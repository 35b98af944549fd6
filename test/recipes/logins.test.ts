// Runs the page of docs/logins.md.
import { expect, it, onTestFinished, vi } from "vitest"
import { importListing } from "./listings.ts"

it("The manual's `logOut` rejects if the server has not logged the user out", async () => {
  vi.stubGlobal("location", new URL("http://server.test"))
  vi.stubGlobal("userId", "ada")
  // A real channel would stay open. `test/adapters/web/tabs.real.test.ts` runs the page in several tabs.
  vi.stubGlobal(
    "BroadcastChannel",
    class {
      postMessage(): void {}
    }
  )
  onTestFinished(() => void vi.unstubAllGlobals())
  const { logOut, wallets } = await importListing("logins", "const logOut")
  onTestFinished(() => wallets.close())

  vi.stubGlobal("fetch", () => Promise.resolve(new Response(null, { status: 503 })))
  await expect(logOut()).rejects.toThrow("503")
  vi.stubGlobal("fetch", () => Promise.resolve(new Response()))
  await logOut()
})

it("A tab with the manual's `watchLogin` follows every change, and ignores a page that loads with the same user", async () => {
  const channel: { onmessage?: (event: { readonly data: unknown }) => void } = {}
  vi.stubGlobal("BroadcastChannel", function () {
    return Object.assign(channel, { postMessage: () => {} })
  })
  onTestFinished(() => void vi.unstubAllGlobals())
  const { watchLogin } = await importListing("logins", "const watchLogin")
  const reconnect = vi.fn()
  watchLogin("ada", reconnect)
  const reconnectsAfter = (data: unknown): boolean => {
    reconnect.mockClear()
    channel.onmessage!({ data })
    return reconnect.mock.calls.length > 0
  }
  const [ada, ben] = [{ user: "ada" }, { user: "ben" }]
  expect([ada, ben, ben, { ...ben, isNew: true }].map(reconnectsAfter)).toEqual([false, true, false, true])
  // The earlier recipe sends "changed", after which the tab doesn't know its user until a page announces it.
  expect(["changed", "changed", ben, ben].map(reconnectsAfter)).toEqual([true, true, true, false])
})
