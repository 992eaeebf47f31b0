// node compare.cjs TYPESCRIPT FILES_JSON: print each file that the bundler misreads.
const ts = require(process.argv[2]);
const files = require(process.argv[3]);

const parse = (text) => ts.createSourceFile("a.js", text, ts.ScriptTarget.Latest);

const isExported = (node) => node.modifiers?.some((one) => one.kind === ts.SyntaxKind.ExportKeyword);
const names = (node) => (node.declarationList?.declarations ?? [node]).map((one) => one.name.text);

for (const [name, { source, imports, exports }] of Object.entries(files)) {
  const tree = parse(source);
  const imported = tree.statements.filter(ts.isImportDeclaration);
  const pairs = {
    imports: [imported.map((node) => node.moduleSpecifier.text), imports],
    exports: [tree.statements.filter(isExported).flatMap(names), exports],
  };
  for (const [part, [expected, found]] of Object.entries(pairs)) {
    if (JSON.stringify(expected) !== JSON.stringify(found)) console.log(`${name}: ${part}`);
  }
}
