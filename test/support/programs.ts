/** Programs of the machine that tests start. Tests never install one: `.ci/servers` gets them. */
import { spawnSync } from "node:child_process"

/** Whether the program is on PATH, and starts. */
export const works = (command: string, flag = "--version"): boolean =>
  spawnSync(command, [flag], { timeout: 60_000 }).status === 0
