// Generates the tables of the API reference. They aren't committed: the site and the npm package have them in `docs/api`.
import { mkdirSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import type { apiTables } from "./apiModules.ts"
import { optionsPage } from "./options.ts"
import { conditionsPage } from "./tables/conditions.ts"
import { metricsPage } from "./tables/metrics.ts"
import { routesPage } from "./tables/routes.ts"
import { subcommandsPage } from "./tables/subcommands.ts"

/** The Markdown of each table, by its path. */
export const tablePages = async (): Promise<ReadonlyMap<string, string>> => {
  const pages: Record<keyof typeof apiTables, string> = {
    options: optionsPage(),
    subcommands: await subcommandsPage(),
    conditions: conditionsPage(),
    metrics: metricsPage(),
    routes: routesPage()
  }
  return new Map(Object.entries(pages).map(([name, text]) => [`docs/api/${name}.md`, text]))
}

/** Writes the tables into `docs/api` below the folder. */
export const writeTables = async (folder: string): Promise<void> => {
  for (const [path, text] of await tablePages()) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
}
