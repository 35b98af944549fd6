// Nightly only.
// `sworm run --watch` names every file that has changed, even if an editor saves that file in the middle of a poll.
import { Effect } from "effect"
import * as fs from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished, vi } from "vitest"
import { ProgramFiles } from "../../../adapters/cli/programFiles.ts"

vi.mock("node:fs", async (importOriginal) => {
  const original = await importOriginal<typeof fs>()
  return { ...original, statSync: vi.fn(original.statSync) }
})

it("the file watcher reports a file that is saved in the middle of a poll", async () => {
  const folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "sworm-files-")))
  onTestFinished(() => fs.rmSync(folder, { recursive: true }))
  const paths = [join(folder, "a.ts"), join(folder, "b.ts")]
  for (const path of paths) fs.writeFileSync(path, "")
  const files = new ProgramFiles(paths)

  vi.mocked(fs.statSync).mockImplementationOnce((path) => {
    const before = fs.lstatSync(path)
    for (const path of paths) fs.writeFileSync(path, "export {}")
    return before
  })
  expect([...await Effect.runPromise(files.nextChanges)].sort()).toEqual(paths)
})
