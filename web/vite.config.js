import { svelte } from '@sveltejs/vite-plugin-svelte';

export default {
  base: './', // a proxy may serve the page below a path
  plugins: [
    svelte({
      configFile: false,
      // Elements are made one by one, and never parsed from text.
      compilerOptions: { runes: true, fragments: 'tree', cssHash: ({ hash, css }) => `s${hash(css)}` },
      onwarn(warning) {
        throw new Error(`${warning.filename}:${warning.start?.line}: ${warning.message}`);
      },
    }),
  ],
  build: {
    outDir: '../internal/api/webui/built',
    emptyOutDir: true,
    assetsInlineLimit: 0, // the content security policy allows no data: addresses
    modulePreload: { polyfill: false },
    rolldownOptions: { checks: { pluginTimings: false } },
    license: { fileName: 'licences.txt' },
  },
};
