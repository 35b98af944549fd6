// Like a server that loads its routes lazily, this program first imports Sworm and Effect inside a request.
import process from "node:process"
import { currentUser, sightings } from "./sightings.ts"

const { runRequests } = await currentUser.run("the importer", async () => await import("./requests.ts"))
await runRequests()
process.stdout.write(JSON.stringify(sightings), () => process.exit(0))
