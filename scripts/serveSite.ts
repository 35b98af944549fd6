// Serves the built site. VitePress's own `preview` command listens on all interfaces, and crashes if its port is taken.
import { preview, type PreviewServer } from "vite"

/** Serves a folder under the path `base`, on the first free port of the loopback interface from `port` on. */
export const serveSite = (folder: string, base: string, port = 4173): Promise<PreviewServer> =>
  preview({
    configFile: false,
    appType: "mpa",
    logLevel: "warn",
    base,
    build: { outDir: folder },
    preview: { host: "127.0.0.1", port }
  })

export const addressOf = (server: PreviewServer): string => server.resolvedUrls!.local[0]!
