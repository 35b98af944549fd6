// Records the layers that an example makes with Sworm's functions. Each is then built alone, because a composed layer
// stops at its first failure: a database that isn't there would hide a transport with wrong options.
import { Layer } from "effect"
import { readFileSync } from "node:fs"
import { registerHooks } from "node:module"
import { join } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"

export interface NamedLayer {
  readonly name: string
  readonly layer: Layer.Layer<never, unknown, unknown>
}

const recorded: Array<NamedLayer> = []

/** Returns the layers that were made since the last call. */
export const takeLayers = (): ReadonlyArray<NamedLayer> => recorded.splice(0)

/** Moves the options `file` and `directory` below the working directory: examples name paths like `/var/lib`. */
const withLocalPaths = (options: unknown): unknown => {
  const paths = Object.entries(options ?? {})
    .filter(([key, value]) => ["file", "directory"].includes(key) && typeof value === "string")
    .map(([key, path]) => [key, join(process.cwd(), path.replaceAll("..", "up"))])
  return paths.length === 0 ? options : { ...options as object, ...Object.fromEntries(paths) }
}

/** Wraps an export of an adapter, so that the layers which it returns are recorded. */
export const recording = (name: string, make: unknown): unknown =>
  typeof make !== "function" ? make : (...args: Array<unknown>): unknown => {
    const layer: unknown = make(...args.map(withLocalPaths))
    if (Layer.isLayer(layer)) recorded.push({ name, layer })
    return layer
  }

const QUERY = "?recording"

const wrapperOf = (url: string): string => {
  const source = readFileSync(fileURLToPath(url), "utf8")
  const exported = [...source.matchAll(/^export (?:const \w+|\{[^}]*\})/gm)].join(" ")
  const adapter = url.split("/").at(-2)
  return [
    `import { recording } from "${import.meta.url}"`,
    `import * as real from "${url}"`,
    `export * from "${url}"`,
    ...[...new Set(exported.match(/\blayer\w*/g))].map((name) =>
      `export const ${name} = recording("${name} of ${adapter}", real.${name})`
    )
  ].join("\n")
}

/** From now on, imports of `@sworm/sworm/…` get the adapter with its `layer…` functions wrapped. */
export const recordLayers = (): void =>
  void registerHooks({
    resolve: (specifier, context, next) => {
      const found = next(specifier, context)
      return specifier.startsWith("@sworm/sworm/") ? { ...found, url: found.url + QUERY } : found
    },
    load: (url, context, next) =>
      url.endsWith(QUERY)
        ? { format: "module", source: wrapperOf(url.slice(0, -QUERY.length)), shortCircuit: true }
        : next(url, context)
  })
