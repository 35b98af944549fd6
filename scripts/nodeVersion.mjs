// Plain JavaScript, so that a Node that is too old for the other scripts can still say what is wrong.
import { readFileSync } from "node:fs"
import process from "node:process"

/** Ends the program if this Node is older than the package's `engines` allow. */
export const exitOnOldNode = () => {
  const { engines } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"))
  const minimum = engines.node.replace(">=", "")
  if (process.versions.node.localeCompare(minimum, "en", { numeric: true }) >= 0) return
  console.error(
    `Node ${process.versions.node} is not supported. Sworm needs Node ${minimum} or later. ` +
      "Install a current release from https://nodejs.org, or use Deno or Bun."
  )
  process.exit(1)
}
