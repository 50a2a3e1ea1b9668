// Reads Prometheus's remote write, version 1.0. The label `instance` is the host.
import { prometheus } from '../proto.ts';
import { fromPromqlLabels } from '../prometheus/series.ts';
import { hostIdFrom, type Report, ReportDraft } from './reported-series.ts';

/** @param message the decompressed body. @throws Error if it is not a WriteRequest. */
export function reportFromRemoteWrite(message: Uint8Array): Report {
  const draft = new ReportDraft();
  for (const { labels, samples, histograms } of prometheus.WriteRequest.decode(message).timeseries) {
    const { host, series } = fromPromqlLabels(
      Object.fromEntries((labels ?? []).map(({ name, value }) => [name ?? '', value ?? ''])),
    );
    draft.reject(histograms?.length ?? 0, `${series.metric} is a native histogram; send classic histograms`);
    // NaN marks the end of a series. vedette notices by itself that there are no more samples.
    const kept = (samples ?? []).filter(({ value }) => !Number.isNaN(value ?? 0));
    if (kept.length === 0) continue;
    draft.add({
      host: hostIdFrom(host),
      definition: series,
      times: kept.map(({ timestamp }) => timestamp ?? 0),
      values: kept.map(({ value }) => value ?? 0),
    });
  }
  return draft.finish();
}

const TYPES = ['unknown', 'counter', 'gauge', 'histogram', 'unknown', 'summary', 'unknown', 'unknown'] as const;

/** The same for version 2.0. */
export function reportFromRemoteWrite2(message: Uint8Array): Report {
  const draft = new ReportDraft();
  const { symbols, timeseries } = prometheus.v2.Request.decode(message);
  for (const { labelsRefs, samples, metadata } of timeseries) {
    const texts = (labelsRefs ?? []).map((ref) => symbols[ref] ?? '');
    const labels = texts.flatMap((name, at) => (at % 2 === 0 ? [[name, texts[at + 1] ?? ''] as const] : []));
    const { host, series } = fromPromqlLabels(Object.fromEntries(labels), TYPES[metadata?.type ?? 0]);
    const kept = (samples ?? []).filter(({ value }) => !Number.isNaN(value ?? 0));
    const times = kept.map(({ timestamp }) => timestamp ?? 0);
    draft.add({ host: hostIdFrom(host), definition: series, times, values: kept.map(({ value }) => value ?? 0) });
  }
  return draft.finish();
}
