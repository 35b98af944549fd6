/** The parts of the runtime that the client uses. Simulations provide their own platform. */
import { Context } from "effect"
import { currentPageLogin, type PageLogin } from "./pageLogin.ts"

export interface ClientPlatform {
  /** Whether the client runs in a browser, which adds cookies to requests and limits the number of connections. */
  readonly isPage: () => boolean
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>
  /** Returns the login that the clients of a page share, or `undefined` if each client has its own. */
  readonly pageLogin?: () => PageLogin | undefined
}

const isPage = (): boolean => "document" in globalThis || "importScripts" in globalThis

export const CurrentPlatform: Context.Reference<ClientPlatform> = Context.Reference<ClientPlatform>(
  "sworm/remote/Platform",
  {
    defaultValue: () => ({
      isPage,
      pageLogin: () => isPage() ? currentPageLogin() : undefined,
      fetch: (url, init) => fetch(url, init)
    })
  }
)
