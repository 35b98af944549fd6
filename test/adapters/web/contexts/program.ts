// Like a server that loads its routes lazily, this program first imports Sworm and Effect inside a request.
import { createRequire } from "node:module"
import process from "node:process"
import { currentUser, sightings } from "./sightings.ts"

// Bun would evaluate an imported module outside the request, unlike a required or bundled one.
const load = async (): Promise<typeof import("./requests.ts")> =>
  "Bun" in globalThis ? createRequire(import.meta.url)("./requests.ts") : await import("./requests.ts")
const { runRequests } = await currentUser.run("the importer", load)
await runRequests()
process.stdout.write(JSON.stringify(sightings), () => process.exit(0))
