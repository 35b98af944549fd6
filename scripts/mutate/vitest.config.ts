/** The project's configuration of vitest, changed to run a list of files in its order, on one core. */
import { readFileSync } from "node:fs"
import { relative } from "node:path"
import process from "node:process"
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config"
import { BaseSequencer, type TestSpecification } from "vitest/node"
import base from "../../vitest.config.ts"
import { root } from "../run.ts"

const files = JSON.parse(readFileSync(process.env["SWORM_MUTATE_FILES"]!, "utf8")) as ReadonlyArray<string>

const placeOf = ({ moduleId }: TestSpecification): number =>
  files.indexOf(relative(root, moduleId).replaceAll("\\", "/"))

/** Keeps the files of a project together, because a worker serves only one project. */
class AsListed extends BaseSequencer {
  override sort(all: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    const listed = all.toSorted((a, b) => placeOf(a) - placeOf(b))
    const projects = [...new Set(listed.map(({ project }) => project))]
    return Promise.resolve(projects.flatMap((project) => listed.filter((file) => file.project === project)))
  }
}

export default defineConfig({
  ...base,
  root,
  test: {
    ...base.test,
    projects: (base.test!.projects as Array<TestProjectInlineConfiguration>).map((project) => ({
      ...project,
      test: { ...project.test, runner: "scripts/mutate/runner.ts" }
    })),
    maxWorkers: 1,
    cache: false,
    reporters: ["minimal"],
    sequence: { sequencer: AsListed }
  }
})
