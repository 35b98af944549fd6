/** Issues further certificates of the authority in `certificates`. */
import { execFileSync } from "node:child_process"
import type { Certificates } from "../../support/certificates.ts"

/** Writes a certificate for the key of the server or the client. With negative `days`, it has already expired. */
export const issue = ({ path }: Certificates, owner: "server" | "client", file: string, days: number): void =>
  void execFileSync("openssl", [
    ...["x509", "-req", "-in", path(`${owner}.csr`), "-extfile", path("ext"), "-out", path(file)],
    ...["-CA", path("ca.pem"), "-CAkey", path("ca.key"), "-days", String(days)]
  ], { stdio: "pipe", timeout: 20_000 })
