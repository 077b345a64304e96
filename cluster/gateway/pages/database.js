// The browser's database of projects (IndexedDB), which may be full, or forbidden in a frame.

const STORE = "projects";

/** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** @type {IDBDatabase | undefined} */
let database;

/** Open the database, and return its entries; null if there is none.
 * @returns {Promise<ProjectEntry[] | null>} */
export async function readEntries() {
  try {
    if (!database) {
      const request = indexedDB.open("javacluster", 1);
      request.onupgradeneeded = () => request.result.createObjectStore(STORE, { keyPath: "key" });
      database = await resultOf(request);
      database.onversionchange = () => database?.close();
    }
    return await resultOf(database.transaction(STORE).objectStore(STORE).getAll());
  } catch {
    return null;
  }
}

/** Apply all of a change or none, and return which. It reads nothing, so it ends even if the page closes.
 * @type {(change: ProjectChange) => Promise<boolean>} */
export const writeEntries = ({ removed, added }) =>
  new Promise((resolve) => {
    const transaction = /** @type {IDBDatabase} */ (database).transaction(STORE, "readwrite");
    for (const key of removed) transaction.objectStore(STORE).delete(key);
    for (const entry of added) transaction.objectStore(STORE).put(entry);
    transaction.oncomplete = () => resolve(true);
    transaction.onabort = () => resolve(false);
    transaction.commit();
  }).catch(() => false);
