/** Imports listings of the manual, so that tests run the code that users copy. */
import { randomUUID } from "node:crypto"
import { readFileSync, rmSync } from "node:fs"
import { basename, join } from "node:path"
import { pathToFileURL } from "node:url"
import { root } from "../../scripts/run.ts"
import { snippetsOf, writeSnippets } from "../../scripts/snippets.ts"

/** The demonstration that follows the declarations of a listing. */
const DEMONSTRATION = /^const (program =|node = await) .*/ms

/**
 * Returns all declarations of the listing that contains `text`, and of the listings that it imports, without types. The
 * demonstration doesn't run. `page` is the name of a guide, or the path of a Markdown file in the repository.
 */
export const importListing = async (page: string, text: string) => {
  const path = page.endsWith(".md") ? page : `docs/${page}.md`
  const snippets = snippetsOf(path, readFileSync(join(root, path), "utf8")).map((snippet) => ({
    ...snippet,
    code: snippet.code.replace(DEMONSTRATION, "").replace(/^(?=const |class )/gm, "export ")
  }))
  const listing = snippets.find(({ code }) => code.includes(text))
  if (listing === undefined) throw new Error(`No listing of ${path} contains ${text}`)
  const folder = writeSnippets(snippets, `listing-${randomUUID()}`)
  try {
    const imported = snippets.filter(({ file }) => listing.code.includes(`"./${basename(file)}"`))
    const modules = [...imported, listing].map(({ file }) => import(pathToFileURL(join(folder, file)).href))
    return Object.assign({}, ...await Promise.all(modules))
  } finally {
    rmSync(folder, { recursive: true })
  }
}
