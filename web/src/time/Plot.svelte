<!-- The length of each outage over time. The scale is logarithmic: they last from milliseconds to hours. -->
<script>
  import { MediaQuery } from 'svelte/reactivity';
  import uPlot from 'uplot';
  import 'uplot/dist/uPlot.min.css';
  import { clock, day, MS, span } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';

  let { outages, from } = $props();
  let width = $state(0);
  const dark = new MediaQuery('prefers-color-scheme: dark');

  function draw(element) {
    dark.current; // a canvas does not follow the colours by itself
    const style = getComputedStyle(element);
    const colour = (name) => style.getPropertyValue(`--${name}`);
    const axis = {
      stroke: colour('soft'),
      font: `12px ${style.fontFamily}`,
      ticks: { show: false },
      grid: { stroke: colour('line'), width: 1 },
    };
    const dots = (stroke, fill) => ({
      paths: () => null,
      points: { show: true, size: 9, width: 1.5, stroke: colour(stroke), fill: colour(fill) },
    });
    const lengths = (planned) => outages.map((o) => (o.planned === planned ? Math.max(1, o.took / MS) : null));
    const marks = [1, 10, 100, 1000, 10e3, 60e3, 600e3, 3600e3, 86400e3];
    const plot = new uPlot(
      {
        width,
        height: 170,
        ms: 1,
        legend: { show: false },
        cursor: { show: false },
        scales: {
          x: { range: [from, live.time] },
          y: { distr: 3, range: (_, min, max) => uPlot.rangeLog(min, max, 10, true) },
        },
        axes: [
          {
            ...axis,
            size: 30,
            space: 90,
            values: (_, times) => times.map(live.time - from > 3 * 86400e3 ? day : clock),
          },
          {
            ...axis,
            size: 60,
            splits: (_, i, min, max) => marks.filter((ms) => ms >= min && ms <= max),
            filter: (_, all) => all,
            values: (_, all) => all.map((ms) => span(ms * MS)),
          },
        ],
        series: [{}, dots('soft', 'paper'), dots('bad', 'bad')],
      },
      [outages.map((o) => Date.parse(o.began)), lengths(true), lengths(false)],
      element,
    );
    return () => plot.destroy();
  }
</script>

<div
  role="img"
  aria-label="The outages of the list below, over time"
  bind:clientWidth={width}
  {@attach width > 0 && draw}
></div>

<style>
  div {
    height: 170px;
    overflow: hidden;
  }
</style>
