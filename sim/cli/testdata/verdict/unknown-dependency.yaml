kafka: {enabled: true, config: {num.partitions: 6}}
# want: cannot tell the chart of these values
