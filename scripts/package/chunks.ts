// Joins the built modules into a few chunks, since a runtime spends processor time on every file that it loads.
// Rollup keeps each declaration as it is. The splitting of tsup would turn `const` into `var`, and rename classes.
import { isAbsolute, join, relative } from "node:path"
import { rollup } from "rollup"

/** Returns the chunk that replaces an entry module. Both paths are relative to the package, and begin with `./`. */
export const chunkOf = (entry: string): string => entry.replace("./", "./chunks/")

/** Writes the chunks of all entries in one build, so that entries share their modules and the state of those modules. */
export const writeChunks = async (dist: string, entries: ReadonlyArray<string>): Promise<void> => {
  const build = await rollup({
    input: Object.fromEntries(entries.map((entry) => [relative(".", entry), join(dist, entry)])),
    external: (specifier) => !specifier.startsWith(".") && !isAbsolute(specifier),
    treeshake: false,
    onwarn: ({ message }) => {
      throw new Error(`Cannot build the chunks: ${message}`)
    }
  })
  await build.write({
    dir: join(dist, chunkOf("./")),
    entryFileNames: "[name]",
    chunkFileNames: "shared-[hash].js",
    // Runtimes need no copy of `ws`.
    paths: { "#ws": "ws" },
    generatedCode: "es2015",
    hoistTransitiveImports: false,
    minifyInternalExports: false
  })
  await build.close()
}
