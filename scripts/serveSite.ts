// Serves the built site. VitePress's own `preview` command listens on all interfaces, and crashes if its port is taken.
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { unescape } from "node:querystring"
import { type Plugin, preview, type PreviewServer } from "vite"

/** Responds to an unknown address with the site's own page, as hosts of static sites do. */
const notFoundPage = (folder: string): Plugin => ({
  name: "not-found-page",
  // This middleware runs after Vite has mapped a clean URL to its file, and before Vite serves that file.
  configurePreviewServer: ({ middlewares }) => () =>
    middlewares.use(({ url = "" }, response, next) => {
      const path = unescape(url.split("?")[0]!)
      if (path.endsWith(".html") && existsSync(join(folder, path))) return next()
      response.writeHead(404, { "content-type": "text/html" }).end(readFileSync(join(folder, "404.html")))
    })
})

/** Serves a folder under the path `base`, on the first free port of the loopback interface from `port` on. */
export const serveSite = (folder: string, base: string, port = 4173): Promise<PreviewServer> =>
  preview({
    configFile: false,
    appType: "mpa",
    logLevel: "warn",
    base,
    plugins: [notFoundPage(folder)],
    build: { outDir: folder },
    preview: { host: "127.0.0.1", port }
  })

export const addressOf = (server: PreviewServer): string => server.resolvedUrls!.local[0]!
