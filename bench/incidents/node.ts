/** Runs `program.ts` with the packages of any checkout. Arguments: that checkout, and the file of the journal. */
import { registerHooks } from "node:module"
import { join } from "node:path"
import process from "node:process"
import { pathToFileURL } from "node:url"

const program = new URL("program.ts", import.meta.url).href
const inCheckout = pathToFileURL(join(process.argv[2]!, "mod.ts")).href

registerHooks({
  resolve: (specifier, context, next) => {
    const isRedirected = context.parentURL === program && !specifier.startsWith(".")
    return next(specifier, isRedirected ? { ...context, parentURL: inCheckout } : context)
  }
})
await import("./program.ts")
