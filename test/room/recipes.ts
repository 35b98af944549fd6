/** Imports the listings of `docs/room-recipes.md`, so that tests and benchmarks run the code that users copy. */
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { textOf } from "../../scripts/manual.ts"
import { snippetsOf, writeSnippets } from "../../scripts/snippets.ts"

/** Returns the exports of all listings, without types. Programs that may run concurrently need different purposes. */
export const importRecipes = async (purpose: string) => {
  const snippets = snippetsOf("room-recipes.md", textOf("room-recipes"))
  const folder = writeSnippets(snippets, purpose)
  return Object.assign(
    {},
    ...await Promise.all(snippets.map(({ file }) => import(pathToFileURL(join(folder, file)).href)))
  )
}
