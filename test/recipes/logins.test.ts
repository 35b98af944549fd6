// Runs the page of docs/logins.md.
import { expect, it, onTestFinished, vi } from "vitest"
import { importListing } from "./listings.ts"

it("The manual's `logOut` rejects if the server has not logged the user out", async () => {
  vi.stubGlobal("location", new URL("http://server.test"))
  vi.stubGlobal("userId", "ada")
  onTestFinished(() => void vi.unstubAllGlobals())
  const { logOut, wallets } = await importListing("logins", "const logOut")
  onTestFinished(() => wallets.close())

  vi.stubGlobal("fetch", () => Promise.resolve(new Response(null, { status: 503 })))
  await expect(logOut()).rejects.toThrow("503")
  vi.stubGlobal("fetch", () => Promise.resolve(new Response()))
  await logOut()
})
