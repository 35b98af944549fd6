// Adapts the README, which imports Sworm from a clone, to the package.

/** Replaces the imports of a clone in `./sworm` with imports of the package. */
export const withPackageImports = (text: string): string =>
  text.replaceAll(/"\.\/sworm(?:\/adapters(\/\w+))?\/mod\.ts"/g, '"@sworm/sworm$1"')

const INSTALLATION = `## Install

\`\`\`sh
deno add npm:@sworm/sworm npm:effect
bun add @sworm/sworm effect
npm install @sworm/sworm effect
\`\`\`

`

/** Returns the README for a registry's page, without the parts that need a clone. */
export const withoutClone = (readme: string): string =>
  withPackageImports(readme)
    .replace(/^## Try it\n.*?(?=^## )/ms, "")
    .replace(/^## Install\n.*?(?=^## )/ms, INSTALLATION)
    .replace(
      /^## Documentation\n/m,
      "$&\nThe manual is in this package's folder `docs`; examples and internals are in the repository.\n"
    )

/** Turns relative links into text: a registry can resolve them only by the manifest's `repository`. */
export const withoutLinks = (page: string): string => page.replace(/\[([^\]]+)\]\((?!#|https?:)[^)]+\)/g, "$1")
