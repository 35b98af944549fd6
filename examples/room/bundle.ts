/** Bundles the page with Vite. A program of your own would do that once, by `vite build`, and serve the folder. */
import { fileURLToPath } from "node:url"

/** Returns the text of each file by its path. */
export const bundlePage = async (): Promise<ReadonlyMap<string, string>> => {
  const { build } = await import("vite")
  const built = await build({
    root: fileURLToPath(new URL("page", import.meta.url)),
    configFile: false,
    logLevel: "error",
    // the installed package declares itself that its modules have no side effects; its sources here don't
    build: { write: false, rolldownOptions: { treeshake: { moduleSideEffects: (id) => !id.endsWith(".ts") } } }
  })
  const files = [built].flat().flatMap((one) => "output" in one ? one.output : [])
  return new Map(files.map((file) => [file.fileName, file.type === "chunk" ? file.code : String(file.source)]))
}
