// Gives `child.kill` the meaning that Node's manual states for Windows: every signal kills the process abruptly.
import { ChildProcess } from "node:child_process"

const { kill } = ChildProcess.prototype
ChildProcess.prototype.kill = function (signal) {
  return kill.call(this, signal === 0 ? 0 : "SIGKILL")
}
