// Adapts the README, which installs Sworm from a clone, to the package.

const INSTALLATION = `## Install

\`\`\`sh
deno add npm:@sworm/sworm npm:effect npm:@types/node
bun add @sworm/sworm effect
npm install @sworm/sworm effect
\`\`\`

`

/** Returns the README for a registry's page, without the parts that need a clone. */
export const withoutClone = (readme: string): string =>
  readme
    .replace(/^## Try it\n.*?(?=^## )/ms, "")
    .replace(/^## Install\n.*?(?=^## )/ms, INSTALLATION)
    .replace(
      /^## Documentation\n/m,
      "$&\nThe manual is in this package's folder `docs`; examples and internals are in the repository.\n"
    )

/** Turns relative links into text, and removes images: a registry can resolve them only by the manifest's `repository`. */
export const withoutLinks = (page: string): string =>
  page.replace(/^!\[.*\n\n/gm, "").replace(/\[([^\]]+)\]\((?!#|https?:)[^)]+\)/g, "$1")
