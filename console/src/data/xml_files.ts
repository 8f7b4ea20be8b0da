export type XmlFiles = Record<string, string>;

const bytesMax = 16 << 20;

const declaration = /^(<\?xml[^>]*?)(encoding\s*=\s*["']([\w.-]+)["'])/;

/** Decodes a file by its byte order mark or XML declaration. Blanks the declared encoding: requests are UTF-8. */
function decode(name: string, bytes: ArrayBuffer): string {
  const start = new TextDecoder("latin1").decode(bytes.slice(0, 2));
  const wide = ["ÿþ", "<\0"].includes(start) ? "UTF-16LE" : ["þÿ", "\0<"].includes(start) ? "UTF-16BE" : undefined;
  const unicode = new TextDecoder(wide ?? "UTF-8").decode(bytes);
  if (unicode.includes("\0")) throw new Error(`${name}:1:1: the file is binary or in UTF-32; save it as UTF-8.`);
  const declared = declaration.exec(unicode)?.[3];
  const encoding = wide ?? declared ?? "UTF-8";
  const mismatch = `${name}:1:1: the file declares the encoding ${declared}, but is saved in another.`;
  if (declared && /^utf-16/i.test(declared) !== Boolean(wide)) throw new Error(mismatch);
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Error(`${name} is not in ${encoding}; save it as UTF-8.`);
  }
  const isMisreadUtf8 = text !== unicode && !unicode.includes("\uFFFD");
  if (isMisreadUtf8) throw new Error(mismatch);
  return text.replace(declaration, (_, before: string, attribute: string) => before + attribute.replace(/./g, " "));
}

/** Reads the chosen files. From a directory, it reads only the XML files, keyed by their paths. */
export async function readXmlFiles(chosen: File[]): Promise<XmlFiles> {
  const files = chosen.filter((file) => !file.webkitRelativePath || /\.xml$/i.test(file.name));
  if (files.length === 0) throw new Error("There is no XML file.");
  if (files.reduce((sum, file) => sum + file.size, 0) > bytesMax) throw new Error("The files may have at most 16 MiB.");
  const read = async (file: File): Promise<[string, string]> => [
    file.webkitRelativePath || file.name,
    decode(file.name, await file.arrayBuffer()),
  ];
  return Object.fromEntries(await Promise.all(files.map(read)));
}
