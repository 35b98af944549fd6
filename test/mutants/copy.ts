/** Copies the project into a temporary folder, so that the checkout is never changed. */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { BUILD_FOLDERS } from "../../scripts/links.ts"
import { root } from "../../scripts/run.ts"
import type { Edit } from "./mutant.ts"

/** Folders and files that simulations and tests read. */
const parts = [
  "src",
  "adapters",
  "test",
  "scripts",
  "docs",
  "examples",
  "mod.ts",
  "package.json",
  "deno.json",
  "tsconfig.json",
  "vitest.config.ts"
]

export interface Copy {
  readonly folder: string
  readonly remove: () => void
}

const folders = new Set<string>()

/** Copies to remove if this program is ended from outside. */
export const removeCopies = (): void => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true })
}

/** Copies the project into a folder, with links to the checkout's packages. */
export const copyOf = (from: string = root): Copy => {
  const folder = mkdtempSync(join(tmpdir(), "sworm-mutant-"))
  folders.add(folder)
  const filter = (path: string): boolean => BUILD_FOLDERS.every((built) => path !== join(from, built))
  for (const part of parts) cpSync(join(from, part), join(folder, part), { recursive: true, filter })
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"), "junction")
  const remove = (): void => {
    rmSync(folder, { recursive: true, force: true })
    folders.delete(folder)
  }
  return { folder, remove }
}

/** Why edits can't be made in a folder; nothing is written in that case. */
export const whyNot = (folder: string, edits: ReadonlyArray<Edit>): string | undefined => {
  const texts = new Map<string, string>()
  for (const { file, find, replace } of edits) {
    let text: string
    try {
      text = texts.get(file) ?? readFileSync(join(folder, file), "utf8")
    } catch {
      return `there is no ${file}`
    }
    const times = text.split(find).length - 1
    if (times !== 1) return `${file} has ${times === 0 ? "no" : times} ${JSON.stringify(find)}`
    texts.set(file, text.replace(find, () => replace))
  }
  return undefined
}

/** Makes edits that were checked before. */
export const apply = (folder: string, edits: ReadonlyArray<Edit>): void => {
  for (const { file, find, replace } of edits) {
    const path = join(folder, file)
    writeFileSync(path, readFileSync(path, "utf8").replace(find, () => replace))
  }
}

/** Undoes edits, with the files of the folder `from`. */
export const restore = (folder: string, from: string, edits: ReadonlyArray<Edit>): void => {
  for (const { file } of edits) cpSync(join(from, file), join(folder, file))
}
