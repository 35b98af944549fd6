/** Validates the `port` option of sources. */
import type { Rules } from "../../src/util/options/numericOptions.ts"

export const portRules: Rules<{ readonly port: number }> = {
  port: {
    allowed: "a whole number from 1 to 65535",
    unit: "",
    accepts: (value) => Number.isInteger(value) && value >= 1 && value <= 65_535
  }
}
