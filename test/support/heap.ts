/** Measures the memory of a test on Node. */
import process from "node:process"
import v8 from "node:v8"
import vm from "node:vm"

/** The heap and the buffers, after a garbage collection. */
export const usedBytes = (): number => {
  v8.setFlagsFromString("--expose-gc")
  vm.runInNewContext("gc(); gc()")
  const { arrayBuffers, heapUsed } = process.memoryUsage()
  return heapUsed + arrayBuffers
}
