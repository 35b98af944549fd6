// The workflow of ../yardsticks/temporal.ts. Temporal's worker bundles this file, so it has to be beside the packages.
const { proxyActivities, proxyLocalActivities } = require("@temporalio/workflow")

exports.steps = async ({ bytes, steps }, isLocal) => {
  const { step } = (isLocal ? proxyLocalActivities : proxyActivities)({ startToCloseTimeout: "1 minute" })
  let total = 0
  for (let n = 0; n < steps; n++) total += (await step(bytes)).length
  return total
}
