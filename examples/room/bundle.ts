/** Bundles a page with Vite, and serves it. A program of your own would bundle once, by `vite build`, and serve the folder. */
import { Effect, type Layer } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { fileURLToPath } from "node:url"

/** Returns the text of each file by its path. */
const bundlePage = async (folder: URL): Promise<ReadonlyMap<string, string>> => {
  const { build } = await import("vite")
  const built = await build({
    root: fileURLToPath(folder),
    configFile: false,
    logLevel: "error",
    // the installed package declares itself that its modules have no side effects; its sources here don't
    build: { write: false, rolldownOptions: { treeshake: { moduleSideEffects: (id) => !id.endsWith(".ts") } } }
  })
  const files = [built].flat().flatMap((one) => "output" in one ? one.output : [])
  return new Map(files.map((file) => [file.fileName, file.type === "chunk" ? file.code : String(file.source)]))
}

/** Serves the page of a folder at `/` and `/any-name`. The first request bundles it. */
export const pageRoutes = (folder: URL): Layer.Layer<never, never, HttpRouter.HttpRouter> => {
  let bundled: ReturnType<typeof bundlePage> | undefined
  const file = (path: string, type: string) =>
    Effect.map(
      Effect.promise(() => bundled ??= bundlePage(folder)),
      (files) =>
        files.has(path)
          ? HttpServerResponse.text(files.get(path)!, { contentType: `${type}; charset=utf-8` })
          : HttpServerResponse.empty({ status: 404 })
    )
  return HttpRouter.addAll([
    HttpRouter.route("GET", "/", file("index.html", "text/html")),
    HttpRouter.route("GET", "/:name", file("index.html", "text/html")),
    HttpRouter.route("GET", "/assets/:script", ({ url }) => file(url.slice(1), "text/javascript"))
  ])
}
