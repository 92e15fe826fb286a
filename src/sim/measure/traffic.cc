#include "sim/measure/traffic.h"

namespace hearsay::sim {

void TrafficMeter::add(Counted& sum, const Counters& counters, const Sent& sent) {
  for (std::size_t i = 0; i < kCounts; ++i) sum.counters.values[i] += counters.values[i];
  sum.sent.add(sent);
}

void TrafficMeter::add_sampled(Counted& sum, const Node& node) {
  for (const Count count : {Count::datagram_bytes_out, Count::stream_bytes_out, Count::datagrams_out}) {
    sum.counters.add(count, node.counters()[count]);
  }
  sum.sent.add(node.sent());
}

void TrafficMeter::begin(const SimulatedCluster& cluster) {
  for (Place place = 0; place < cluster.size(); ++place) {
    before_.emplace_back();
    if (cluster.is_up(place)) add(before_.back(), cluster.node(place));
    add(before_all_, before_.back().counters, before_.back().sent);
  }
}

void TrafficMeter::take(const SimulatedCluster& cluster, Place place) {
  if (before_.size() < cluster.size()) before_.resize(cluster.size());
  add(gone_, cluster.node(place));
  subtract(gone_, before_[place]);
  gone_messages_ += cluster.node(place).counters()[Count::messages_in];
  subtract(before_all_, before_[place]);
  before_[place] = {};
}

void TrafficMeter::subtract(Counted& sum, const Counted& less) {
  for (std::size_t i = 0; i < kCounts; ++i) sum.counters.values[i] -= less.counters.values[i];
  for (std::size_t i = 0; i < kMessageKinds; ++i) {
    sum.sent.kinds[i].messages -= less.sent.kinds[i].messages;
    sum.sent.kinds[i].bytes -= less.sent.kinds[i].bytes;
  }
}

TrafficMeter::Counted TrafficMeter::sum(const SimulatedCluster& cluster,
                                        void (*add_one)(Counted&, const Node&)) const {
  Counted sum = gone_;
  for (Place place = 0; place < cluster.size(); ++place) {
    if (cluster.is_up(place)) add_one(sum, cluster.node(place));
  }
  subtract(sum, before_all_);
  return sum;
}

void TrafficMeter::count_from(const SimulatedCluster& cluster) { from_ = sum(cluster); }

void TrafficMeter::count_until(const SimulatedCluster& cluster) {
  if (!until_) until_ = sum(cluster);
}

void TrafficMeter::sample(const SimulatedCluster& cluster, Duration clock) {
  const Counted all = sum(cluster, add_sampled);
  std::size_t up = 0;
  for (Place place = 0; place < cluster.size(); ++place) up += cluster.is_up(place) ? std::size_t{1} : 0;
  const auto grown = [&](Count count) { return all.counters[count] - last_.counters[count]; };
  TrafficSample sample;
  sample.to = clock;
  sample.node_s =
      std::chrono::duration<double>(clock - (samples_.empty() ? Duration{} : samples_.back().to)).count() *
      static_cast<double>(up);
  sample.datagram_bytes = grown(Count::datagram_bytes_out);
  sample.stream_bytes = grown(Count::stream_bytes_out);
  sample.datagrams = grown(Count::datagrams_out);
  for (std::size_t i = 0; i < kMessageKinds; ++i) {
    sample.sent.kinds[i].messages = all.sent.kinds[i].messages - last_.sent.kinds[i].messages;
    sample.sent.kinds[i].bytes = all.sent.kinds[i].bytes - last_.sent.kinds[i].bytes;
  }
  last_ = all;
  if (in_last_ > 0 && in_last_ < merged_) {
    samples_.back().merge(sample);
    ++in_last_;
    return;
  }
  if (samples_.size() == kSamplesMax) {
    for (std::size_t i = 0; i < kSamplesMax / 2; ++i) {
      samples_[2 * i].merge(samples_[2 * i + 1]);
      samples_[i] = samples_[2 * i];
    }
    samples_.resize(kSamplesMax / 2);
    merged_ *= 2;
  }
  samples_.push_back(sample);
  in_last_ = 1;
}

void TrafficMeter::end(const SimulatedCluster& cluster, ClusterReport& report) {
  count_until(cluster);
  subtract(*until_, from_);
  report.counters = until_->counters;
  report.sent = until_->sent;
  report.messages = gone_messages_;
  for (Place place = 0; place < cluster.size(); ++place) {
    if (cluster.is_up(place)) report.messages += cluster.node(place).counters()[Count::messages_in];
  }
  report.traffic = std::move(samples_);
}

}  // namespace hearsay::sim
