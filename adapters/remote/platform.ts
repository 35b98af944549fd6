/** The parts of the runtime that the client uses. Simulations provide their own platform. */
import { Context } from "effect"

export interface ClientPlatform {
  /** Whether the client runs in a browser, which adds cookies to requests and limits the number of connections. */
  readonly isPage: () => boolean
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>
}

export const CurrentPlatform: Context.Reference<ClientPlatform> = Context.Reference<ClientPlatform>(
  "sworm/remote/Platform",
  {
    defaultValue: () => ({
      isPage: () => "document" in globalThis || "importScripts" in globalThis,
      fetch: (url, init) => fetch(url, init)
    })
  }
)
